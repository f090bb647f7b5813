/** The range of keys that have a prefix, starting at the key `from`. `to` sorts after every key with that prefix. */
export type KeySpan = { readonly prefix: string; readonly from: string; readonly to: Uint8Array };

export function spanOf(prefix: string, from: string): KeySpan {
  // The byte 0xff never occurs in UTF-8, so `to` sorts after every key with the prefix.
  return { prefix, from, to: Buffer.concat([Buffer.from(prefix), Buffer.of(0xff)]) };
}

/**
 * Whether key `a` sorts before key `b` in the store, which compares UTF-8 bytes. JavaScript's `<` differs from that
 * only for surrogates.
 */
export function isBefore(a: string, b: string): boolean {
  const surrogate = /[\ud800-\udfff]/;
  return surrogate.test(a) || surrogate.test(b) ? Buffer.compare(Buffer.from(a), Buffer.from(b)) < 0 : a < b;
}
