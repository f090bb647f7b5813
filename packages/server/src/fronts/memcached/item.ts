/** The largest value of the flags that a client stores with an item. */
export const flagsMax = 0xffff_ffff;

/** What a client stores under a key. */
export type ItemContent = {
  readonly data: Uint8Array;
  /** An opaque number from the client, which says for example how the data is encoded. */
  readonly flags: number;
  /** A client has said that the data is out of date, but may still be used. */
  readonly isStale: boolean;
  /** A client has been told that it should store new data, and others are told to wait for that. */
  readonly isClaimed: boolean;
};

/** An item in the store. */
export type Item = ItemContent & {
  /** The revision that wrote the item. Clients know it as "cas unique". */
  readonly revision: number;
  /** The lease with which the item expires. 0 if the item never expires. */
  readonly lease: bigint;
};

/** Data without flags and marks. */
export function plainContent(data: Uint8Array, flags = 0): ItemContent {
  return { data, flags, isStale: false, isClaimed: false };
}

const trailer = /\0\nflags=(\d{1,10})( stale)?( claimed)?$/;
const trailerMaxBytes = 2 + 'flags=4294967295 stale claimed'.length;

type Trailer = Omit<ItemContent, 'data'> & { readonly start: number };

/**
 * Encodes an item as a value of the store. The value is normally just the data, so that other clients of the store can
 * read and write it. If the item has flags or marks, a trailer follows: a zero byte, a line feed, and text such as
 * `flags=2 stale`.
 */
export function encodeContent(content: ItemContent): Uint8Array {
  const { data, flags, isStale, isClaimed } = content;
  // If the data itself ends like a trailer, add a real trailer, so that decoding strips only the added one.
  if (flags === 0 && !isStale && !isClaimed && findTrailer(data) === null) return data;
  const words = `\0\nflags=${flags}${isStale ? ' stale' : ''}${isClaimed ? ' claimed' : ''}`;
  return Buffer.concat([data, Buffer.from(words, 'latin1')]);
}

export function decodeContent(value: Uint8Array): ItemContent {
  const found = findTrailer(value);
  if (found === null) return plainContent(value);
  const { start, ...properties } = found;
  return { data: value.subarray(0, start), ...properties };
}

function findTrailer(value: Uint8Array): Trailer | null {
  const from = Math.max(0, value.length - trailerMaxBytes);
  // Fast path: most values have no zero byte near their end, and so no trailer.
  let zero = value.length - 1;
  while (zero >= from && value[zero] !== 0) zero -= 1;
  if (zero < from) return null;
  const match = trailer.exec(Buffer.from(value.subarray(zero)).toString('latin1'));
  const flags = Number(match?.[1]);
  if (match === null || flags > flagsMax) return null;
  return { start: zero, flags, isStale: match[2] !== undefined, isClaimed: match[3] !== undefined };
}
