import type { Configuration } from './configuration.ts';
import type { Entry, HardState, SnapshotDescription } from './entry.ts';
import type { LogIndex, Term } from './identifiers.ts';

/** Consecutive entries of one term. A run ends where the next one starts. */
export type TermRun = { readonly term: Term; readonly firstIndex: LogIndex };

/** A configuration, and the index of its entry or snapshot. An entry of kind `configuration` fits, too. */
export type LoggedConfiguration = { readonly index: LogIndex; readonly configuration: Configuration };

/** What a member finds on its disk when it starts, and the applied index of its state machine. */
export type RestoredState = {
  /** The last hard state that was written; `{ term: 0, vote: null, commit: 0 }` for a new member. */
  readonly hardState: HardState;
  /** The newest durable snapshot of the state machine, or null. Needed when `firstIndex` is above 1. */
  readonly snapshot: SnapshotDescription | null;
  /** Every configuration in the log, ascending by index. The one in the snapshot may be left out. */
  readonly configurations: readonly LoggedConfiguration[];
  /** The first entry in the log; 1 for a log that was never compacted, even if it is empty. */
  readonly firstIndex: LogIndex;
  /** The last entry in the log; `firstIndex` - 1 if it is empty. */
  readonly lastIndex: LogIndex;
  /** The terms of the whole log, ascending; empty if the log is empty. */
  readonly termRuns: readonly TermRun[];
  /** The newest entries for the cache, ending at `lastIndex`, without gaps. May be empty. */
  readonly entries: readonly Entry[];
  /** The last entry that the state machine has applied: at least `firstIndex` - 1, at most `lastIndex`. */
  readonly applied: LogIndex;
};
