import type { Clock, Logger } from '@quorate/replica';

export type ShareWarningParts = {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Pick<Logger, 'warn'>;
};

const intervalMs = 60_000;

/**
 * Returns an `onShareUsed` for a `FairPool`, which warns at most once a minute. Without the warning, a member whose
 * only client is a proxy would silently refuse requests at half of its limit. `what` names the pool's units, such as
 * `connections`.
 */
export function shareWarning({ clock, logger }: ShareWarningParts, what: string) {
  let nextMs = Number.NEGATIVE_INFINITY;
  return (address: string, held: number, size: number): void => {
    const nowMs = clock.monotonicMs();
    if (nowMs < nextMs) return;
    nextMs = nowMs + intervalMs;
    logger.warn(
      { remote: address },
      `${address || 'a local client'} has reached its share, with ${held} of this member's ${size} ${what}: one address gets at most half, and one connection less; if it is a proxy, let it use more connections and source addresses`,
    );
  };
}
