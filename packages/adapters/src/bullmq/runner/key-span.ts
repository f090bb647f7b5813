/** The keys with a prefix, from the key `from` on. `to` is the end of the prefix. */
export type KeySpan = { readonly prefix: string; readonly from: string; readonly to: Uint8Array };

export function spanOf(prefix: string, from: string): KeySpan {
  // Keys are UTF-8, where this byte does not occur.
  return { prefix, from, to: Buffer.concat([Buffer.from(prefix), Buffer.of(0xff)]) };
}

/** Compares as the store does. The order of JavaScript's strings differs from that of UTF-8 only for surrogates. */
export function isBefore(a: string, b: string): boolean {
  const surrogate = /[\ud800-\udfff]/;
  return surrogate.test(a) || surrogate.test(b) ? Buffer.compare(Buffer.from(a), Buffer.from(b)) < 0 : a < b;
}
