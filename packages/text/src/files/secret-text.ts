/** Whether a text has a cluster secret or a part of one, so that it must not be taken for a path and get into a message. */
export function hasSecretText(text: string): boolean {
  return /quorate-secret-\d+-[\da-f]{16}/i.test(text.replaceAll('\0', ''));
}

/**
 * Whether a text that should be a path looks like the content of a key file: a cluster secret, PEM, several lines,
 * or random bytes in hexadecimal or base64. A few real paths look like that too, so check that no such file exists.
 */
export function looksLikeKey(text: string): boolean {
  const key = text.trim().replace(/\\n$/, '');
  if (hasSecretText(key) || /-----BEGIN|\n|^[\da-f]{32,}$/i.test(key)) return true;
  // The keys of a bucket: a line of a credentials file, JSON, or an id with its secret.
  if (/secret_?access_?key"?\s*[=:]|^A[KS]IA\w{16}\W/i.test(key)) return true;
  // Many paths are valid base64, but about two in five characters of random base64 are capitals.
  const isBase64 = /^([A-Za-z\d+/]{32,}|[\w-]{32,})={0,2}$/.test(key);
  return isBase64 && (key.endsWith('=') || key.replaceAll(/[^A-Z]/g, '').length >= key.length / 8);
}
