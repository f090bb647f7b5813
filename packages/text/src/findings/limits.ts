/** From which value on something deserves attention, and from which it fails or will soon. */
export type Limits = { readonly warning: number; readonly failure: number };

export type Level = 'ok' | 'warning' | 'failure';

export const limits = {
  /** The part of the quota that the data uses. */
  quotaUsed: { warning: 0.8, failure: 1 },
  /** The part of the disk that is not free. */
  diskUsed: { warning: 0.85, failure: 0.97 },
  /** Entries that a member has not applied yet. */
  appliedBehind: { warning: 1_000, failure: 5_000 },
} as const satisfies Readonly<Record<string, Limits>>;

/** For what a member measures when it is examined. */
export const probeLimits = {
  /** Each write waits until a majority has flushed it, and a slow disk also delays heartbeats. */
  flushMs: { warning: 10, failure: 100 },
  /** Only logs and leases depend on the clocks. Such an offset means that no time service sets them. */
  clockOffsetMs: { warning: 500, failure: 10_000 },
} as const satisfies Readonly<Record<string, Limits>>;

/** The level of a figure that should be small. */
export function levelOf(value: number, { warning, failure }: Limits): Level {
  if (value >= failure) return 'failure';
  return value >= warning ? 'warning' : 'ok';
}
