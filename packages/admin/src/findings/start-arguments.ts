import type { Setting } from './facts.ts';

/** A member as its own and other members' flags name it. */
export type StartedMember = {
  readonly name: string;
  readonly peerUrl: string;
  /** Empty or absent until it has started. */
  readonly clientUrls?: readonly string[];
};

/**
 * The arguments of `quorate serve` for a member that was added. `cluster` has all members, with the added one: a member
 * without a name has its id there.
 */
export function startArguments(
  member: StartedMember,
  cluster: readonly StartedMember[],
  clientUrl: string,
): readonly string[] {
  return planStart(member, cluster, clientUrl, []).args;
}

export type StartPlan = {
  readonly args: readonly string[];
  /** Whether the arguments name files that "quorate certs create" must make. */
  readonly needsCertificate: boolean;
  /** What else to do before the start, as a sentence. Empty if nothing. */
  readonly preparation: string;
};

/** A URL without TLS that other hosts can reach. */
const exposedUrl = /^http:\/\/(?!(127(\.\d+){3}|\[::1\]|([^:]+\.)?localhost):)/;

/** Like `startArguments`, and passes on the settings of a running member. They are empty if none has told them. */
export function planStart(
  { name, peerUrl }: StartedMember,
  cluster: readonly StartedMember[],
  givenClientUrl: string | undefined,
  settings: readonly Setting[],
): StartPlan {
  const passed = settings.filter(({ argument }) => argument !== '');
  const has = (option: string): boolean => passed.some((each) => each.name === option);
  const lacks = (option: string): boolean =>
    settings.some((each) => each.name === option && each.effect === 'not set');
  // With the secret, a member derives its URLs, and finds out at each start whether it must join.
  const hasSecret = has('cluster-secret-file');
  const servesTls = settings.length > 0 && !lacks('cert-file');
  const others = cluster.filter((each) => each.peerUrl !== peerUrl);
  const usualUrl = clientUrlOf(new URL(peerUrl));
  let freeUrl = usualUrl;
  while (memberAt(freeUrl, others) !== undefined) freeUrl = clientUrlOf(new URL(freeUrl));
  const clientUrl = givenClientUrl ?? freeUrl.replace('http:', servesTls ? 'https:' : 'http:');
  const certificates = Object.entries({
    '': settings.length === 0 ? peerUrl : clientUrl,
    'peer-': peerUrl,
  }).flatMap(([side, url]) => {
    if (!url.startsWith('https:') || hasSecret || has(`${side}auto-tls`)) return [];
    // Callers that have no certificate for the others have none for this member either.
    const admitsAll = lacks(`${side}trusted-ca-file`) && !lacks(`${side}cert-file`);
    return [
      ...(admitsAll ? [] : [`--${side}trusted-ca-file=certs/ca.crt`]),
      `--${side}cert-file=certs/${name}.crt`,
      `--${side}key-file=certs/${name}.key`,
    ];
  });
  // Only the other members count: a mistyped URL of the new one must not open a cluster that has TLS.
  const isPlaintext = others.some((each) => exposedUrl.test(each.peerUrl));
  const args = [
    `--name=${name}`,
    ...(hasSecret ? [] : ['--initial-cluster-state=existing']),
    `--initial-cluster=${cluster.map((each) => `${each.name}=${each.peerUrl}`).join(',')}`,
    ...(hasSecret ? [] : [`--listen-peer-urls=${peerUrl}`]),
    ...(hasSecret && givenClientUrl === undefined && freeUrl === usualUrl
      ? []
      : [`--listen-client-urls=${clientUrl}`]),
    ...certificates,
    ...(isPlaintext ? ['--allow-plaintext'] : []),
    ...passed.map((each) => `--${each.name}=${each.argument}`),
  ];
  return { args, needsCertificate: certificates.length > 0, preparation: preparationFor(settings) };
}

/** The member that listens at the host and port of `url`, or by default will when it starts. */
export function memberAt(url: string, cluster: readonly StartedMember[]): StartedMember | undefined {
  const socketOf = (each: string): string =>
    each.replace(/^\w+:\/\//, '').replace(/^localhost:/, '127.0.0.1:');
  return cluster.find(({ peerUrl, clientUrls = [] }) => {
    const peer = parseMemberUrl(peerUrl);
    const planned = clientUrls.length === 0 && peer !== null ? [clientUrlOf(peer)] : [];
    return [peerUrl, ...clientUrls, ...planned].some((each) => socketOf(each) === socketOf(url));
  });
}

function preparationFor(settings: readonly Setting[]): string {
  if (settings.length === 0) {
    return "No member told its settings: add the others' options for revocation, audit, backups and limits yourself.";
  }
  const needed = settings.flatMap(({ name, argument }) => {
    if (argument === '') return [];
    if (name === 'auth-token') return 'the keys of --auth-token';
    if (name === 'backup-url') return `access to ${argument}`;
    return name.endsWith('-file') ? `a copy of ${argument}` : [];
  });
  return needed.length === 0 ? '' : `Its host needs ${[...new Set(needed)].join(', ')}.`;
}

/** The default client URL: the port below the peer port, as with 2379 and 2380. */
export function clientUrlOf(peer: URL): string {
  return `${peer.protocol}//${peer.hostname}:${Number(peer.port) - 1}`;
}

/** Null if this is not the URL of a member: `http://HOST:PORT` or `https://HOST:PORT`. */
export function parseMemberUrl(text: string): URL | null {
  const url = URL.canParse(text) ? new URL(text) : null;
  const isComplete = url !== null && /^https?:$/.test(url.protocol) && url.port !== '';
  return isComplete && url.origin === text.replace(/\/$/, '').replace(/\[[^\]]*\]/, url.hostname)
    ? url
    : null;
}
