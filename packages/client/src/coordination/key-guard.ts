import type { Ownership } from './ownership.ts';

const ownerships = new WeakMap<object, Ownership>();

/** Records the `Ownership` behind a `Lock` or a `Leadership`, whose public types must not expose it. */
export function noteOwnership(handle: object, ownership: Ownership): void {
  ownerships.set(handle, ownership);
}

/**
 * Watches the key of a `Lock` or a `Leadership`. Rejects with `not-owner` when the key is gone, and with `cancelled`
 * when `signal` is aborted.
 */
export function guardKey(handle: object, signal: AbortSignal): Promise<never> {
  return (ownerships.get(handle) as Ownership).guard(signal);
}
