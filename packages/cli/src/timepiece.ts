import { setTimeout as sleep } from 'node:timers/promises';

/** Time as a command sees it. Replaced in tests. */
export type Timepiece = {
  /** Milliseconds on a clock that never goes back. */
  nowMs(): number;
  /** Resolves after that time, or when the signal is aborted. */
  pause(delayMs: number, signal: AbortSignal): Promise<void>;
};

export const systemTime: Timepiece = {
  nowMs: () => performance.now(),
  pause: (delayMs, signal) => sleep(delayMs, undefined, { signal }).catch(() => undefined),
};
