import type { Revocation } from '@quorate/kv';
import { advice, type Wording } from '@quorate/text';
import { sleep } from './pause.ts';
import type { Clock } from './ports.ts';

export type OwnerWaitOptions = {
  /** False skips the wait. That is safe only if the old cluster has been down for the longest TTL. */
  readonly wait?: boolean | undefined;
  /** Is told why the wait is needed, unless the time has passed already. */
  readonly onWaiting?: ((reason: Wording) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
};

/**
 * Resolves when the longest revoked TTL has passed since the monotonic time `beganMs`, by which the old cluster had
 * stopped. An owner relies on its lock for a whole TTL after its last renewal, so the new cluster must not be able to
 * start before. Rejects with the reason of the signal.
 */
export async function waitForOwners(
  { ttlSeconds }: Revocation,
  beganMs: number,
  { clock, wait, onWaiting, signal }: OwnerWaitOptions & { readonly clock: Clock },
): Promise<void> {
  const remainingMs = beganMs + ttlSeconds * 1000 - clock.monotonicMs();
  if (wait === false || ttlSeconds === 0 || remainingMs <= 0) return;
  onWaiting?.(
    advice`waiting ${Math.ceil(remainingMs / 1000)} s, because the owners of locks and leader keys in the old cluster may still be working: their leases last up to ${ttlSeconds} s`,
  );
  await sleep(clock, remainingMs, signal);
  signal?.throwIfAborted();
}
