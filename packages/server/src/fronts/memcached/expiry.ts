/** Whether and when an item expires. */
export type Expiry =
  | { readonly kind: 'never' }
  | { readonly kind: 'after'; readonly seconds: number }
  /** The item is gone as soon as it is written. */
  | { readonly kind: 'at-once' }
  /** The item keeps its current expiry. */
  | { readonly kind: 'unchanged' };

/** The expiry of an item that does not expire immediately. */
export type StoredExpiry = Exclude<Expiry, { readonly kind: 'at-once' }>;

/** A larger `exptime` is an absolute Unix time in seconds. */
const relativeMaxSeconds = 30 * 24 * 60 * 60;

export const unchanged: Expiry = { kind: 'unchanged' };
const never: Expiry = { kind: 'never' };
const atOnce: Expiry = { kind: 'at-once' };

/** Interprets memcached's `exptime`. `wallMs` is the current wall-clock time. */
export function expiryOf(exptime: number, wallMs: number): Expiry {
  if (exptime === 0) return never;
  if (exptime < 0) return atOnce;
  const seconds = exptime <= relativeMaxSeconds ? exptime : Math.ceil(exptime - wallMs / 1000);
  return seconds > 0 ? { kind: 'after', seconds } : atOnce;
}
