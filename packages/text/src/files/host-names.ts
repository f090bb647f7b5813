/**
 * Whether a certificate is for a host by the rules of Go's `Certificate.VerifyHostname`, which etcd uses. Unlike OpenSSL
 * and Node.js, Go accepts `*.store` for `a.store`, an underscore below a wildcard, a dot at the end of the host, and an
 * IPv4 address in its IPv6 form. `subjectAltName` is the list of the certificate's names as Node.js writes it.
 */
export function namesHost(subjectAltName: string | undefined, host: string): boolean {
  const address = canonicalAddress(host);
  if (address !== null) {
    return namesOf(subjectAltName, 'IP Address:').some((name) => canonicalAddress(name) === address);
  }
  return namesOf(subjectAltName, 'DNS:').some((name) => matches(lowerCase(name), lowerCase(host)));
}

/** The URL with the shortest spelling of its IPv6 address, if it has one. */
export function canonicalUrl(url: string): string {
  return url.replace(/(?<=^(?!unix)\w+:\/\/)\[[^\]]*:[^\]]*\]/, (host) => canonicalAddress(host) ?? host);
}

/** Whether two URLs differ at most in how they spell an IPv6 address. Logs of earlier releases have any spelling. */
export function sameUrl(left: string, right: string): boolean {
  return left === right || canonicalUrl(left) === canonicalUrl(right);
}

function namesOf(subjectAltName: string | undefined, kind: string): readonly string[] {
  // Node.js writes a name with a comma or a quote as a JSON string, and escapes the comma.
  return (subjectAltName?.split(', ') ?? [])
    .filter((entry) => entry.startsWith(kind))
    .map((entry) => entry.slice(kind.length))
    .map((name) => (name.startsWith('"') ? String(JSON.parse(name)) : name));
}

function matches(name: string, host: string): boolean {
  if (host === '' || host === '.') return false;
  if (name === host) return true;
  const labels = host.replace(/\.$/, '').split('.');
  if (!labels.every((label) => /^\w[\w-]*$/.test(label))) return false;
  return name === labels.join('.') || (labels.length > 1 && name === labels.with(0, '*').join('.'));
}

/** One spelling for all of an IP address. Null for any other text. */
function canonicalAddress(text: string): string | null {
  const address = /^\[(.*)\]$/.exec(text)?.[1] ?? text;
  if (!/^[\da-f]*[:.][\da-f:.]*$/i.test(address)) return null;
  return URL.parse(`http://[${address.includes(':') ? address : `::ffff:${address}`}]`)?.hostname ?? null;
}

/** Only ASCII: `toLowerCase` would make a `k` of the Kelvin sign. */
function lowerCase(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());
}
