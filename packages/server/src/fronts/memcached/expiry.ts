/** Whether and when an item ends. */
export type Expiry =
  | { readonly kind: 'never' }
  | { readonly kind: 'after'; readonly seconds: number }
  /** The item is gone as soon as it is written. */
  | { readonly kind: 'at-once' }
  /** Like before. */
  | { readonly kind: 'unchanged' };

/** The expiry of an item that can be found at all. */
export type StoredExpiry = Exclude<Expiry, { readonly kind: 'at-once' }>;

/** Longer times are dates, in seconds since 1970. */
const relativeMaxSeconds = 30 * 24 * 60 * 60;

export const unchanged: Expiry = { kind: 'unchanged' };
const never: Expiry = { kind: 'never' };
const atOnce: Expiry = { kind: 'at-once' };

/** The meaning of memcached's number `exptime`. `wallMs` is the time of day. */
export function expiryOf(exptime: number, wallMs: number): Expiry {
  if (exptime === 0) return never;
  if (exptime < 0) return atOnce;
  const seconds = exptime <= relativeMaxSeconds ? exptime : Math.ceil(exptime - wallMs / 1000);
  return seconds > 0 ? { kind: 'after', seconds } : atOnce;
}
