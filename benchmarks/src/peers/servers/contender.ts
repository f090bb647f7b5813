import type { Target } from '../clients/store-client.ts';

/** The members of a cluster that serves. */
export type Members = {
  readonly target: Target;
  readonly pids: readonly number[];
  /** Throws, with the end of its output, if a member has ended. */
  assertRunning(): void;
  /** Begins the CPU profiles of a row, or saves them for null. Only the profiled system has it. */
  switchProfiles?(row: string | null): Promise<void>;
};

/** A column of the table. */
export type Contender = {
  readonly name: string;
  /**
   * Starts a new cluster, and gives `stack` all that must be ended or removed. `hasLease` lets the leader of Quorate or of
   * the floor answer gets alone, as the others always do.
   */
  start(stack: AsyncDisposableStack, hasLease: boolean): Promise<Members>;
};
