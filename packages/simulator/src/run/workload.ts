import type { Violation } from '../cluster/run-observer.ts';
import type { LogReplay } from './log-replay.ts';

/** Programs that use one feature through the real client, and the checks of what they were told. */
export interface Workload {
  start(): void;
  /** Called when the faults end. */
  stop(): void;
  /**
   * Called after each event once the members serve again, with the time since then. Returns whether the run may end, or
   * the violation if it has waited for too long.
   */
  settle?(servingMs: number): boolean | Violation;
  judge(replay: LogReplay): Violation | null;
}
