import type { Ownership } from './ownership.ts';

const ownerships = new WeakMap<object, Ownership>();

/** Records what is behind a `Lock` or a `Leadership`, whose public types must not show it. */
export function noteOwnership(handle: object, ownership: Ownership): void {
  ownerships.set(handle, ownership);
}

/** Follows the key of a `Lock` or a `Leadership`. Rejects with `not-owner` when it is gone, and with `cancelled`. */
export function guardKey(handle: object, signal: AbortSignal): Promise<never> {
  return (ownerships.get(handle) as Ownership).guard(signal);
}
