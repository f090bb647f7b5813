import type { Store } from '@quorate/kv';
import {
  type Configuration,
  RaftCore,
  type RestoredState,
  type SnapshotDescription,
  toLogIndex,
  toTerm,
} from '@quorate/raft';
import type { WriteAheadLog } from '@quorate/storage';
import { ReplicaError } from '../replica-error.ts';
import type { ReplicaOptions } from '../options/replica-options.ts';
import { hasRestoredState } from '../sources-of.ts';
import { restoreState, type RestoreStateOptions } from './restore-state.ts';

/** The part of the options from which the core is restored. */
export type RestoreOptions = RestoreStateOptions &
  Pick<ReplicaOptions, 'data' | 'founding' | 'joinedAt' | 'random' | 'raft' | 'tickMs'>;

/**
 * Restores the core from the log and the state machine. Rejects with `inconsistent-data` if the two do not belong
 * together, or with a StorageError.
 */
export async function restoreCore(options: RestoreOptions): Promise<RaftCore> {
  const { log, store, memberId, random, raft, tickMs } = options;
  const replacement = await restoreState(options);
  const recovered = replacement === null ? log.recovered : emptyLogAfter(replacement, log.recovered);
  checkTogether(recovered, store);
  const isNew = recovered.lastIndex === 0 && options.joinedAt === undefined;
  const logged = isNew
    ? await foundLog(log, options.founding)
    : await withoutRestoredEntry(loggedState(recovered), options);
  const applied = toLogIndex(store.appliedIndex);
  return RaftCore.create(
    {
      ...raft,
      id: memberId,
      random: (bound) => random.integer(bound),
      // The first tick may come at once, so the timeout lasts at least one tick less.
      electionTimeoutMs: (raft.electionTimeoutTicks - 1) * tickMs,
    },
    { ...logged, applied },
  );
}

/**
 * Checks that log and state machine belong together, before anything is written. An empty log with a state machine that
 * has applied entries is a lost log.
 */
function checkTogether(recovered: WriteAheadLog['recovered'], store: Store): void {
  const { firstIndex, lastIndex, previousTerm, terms } = recovered;
  const { appliedIndex, appliedTerm } = store;
  const term = terms.findLast((run) => run.firstIndex <= appliedIndex)?.term ?? previousTerm;
  if (appliedIndex > lastIndex || appliedIndex + 1 < firstIndex || appliedTerm !== term) {
    throw new ReplicaError(
      'inconsistent-data',
      `the state machine has applied up to ${appliedIndex} of term ${appliedTerm}, but the log holds ${firstIndex} to ${lastIndex}, and there term ${term}: they do not belong together`,
    );
  }
}

/** The state of a log that a snapshot has replaced (Raft, section 7). */
function emptyLogAfter(
  snapshot: SnapshotDescription,
  { hardState, tornTail }: WriteAheadLog['recovered'],
): WriteAheadLog['recovered'] {
  return {
    hardState:
      snapshot.term > hardState.term
        ? { term: snapshot.term, vote: null, commit: snapshot.index }
        : { ...hardState, commit: snapshot.index },
    entries: [],
    firstIndex: toLogIndex(snapshot.index + 1),
    lastIndex: snapshot.index,
    previousTerm: snapshot.term,
    terms: [],
    configurations: [],
    snapshot,
    tornTail,
  };
}

type LoggedState = Omit<RestoredState, 'applied'>;

function loggedState(recovered: WriteAheadLog['recovered']): LoggedState {
  const { hardState, snapshot, configurations, firstIndex, lastIndex, terms, entries } = recovered;
  return { hardState, snapshot, configurations, firstIndex, lastIndex, termRuns: terms, entries };
}

/**
 * Removes the first entry from the log of a restored cluster. The restored state is in no entry, so a member without data must
 * get a snapshot (Raft, section 7), and the leader sends one only if its log does not reach back to the beginning.
 */
async function withoutRestoredEntry(logged: LoggedState, options: RestoreOptions): Promise<LoggedState> {
  const { log, store, data } = options;
  const [firstEntry, ...configurations] = logged.configurations;
  const isRestored = hasRestoredState(data.directory.identity) && store.appliedIndex > 0;
  if (!isRestored || logged.firstIndex > 1 || firstEntry?.index !== 1) return logged;
  const { index, configuration } = firstEntry;
  const snapshot = logged.snapshot ?? { index, term: toTerm(1), configuration };
  await store.sync();
  await log.removeThrough(index, snapshot);
  const firstIndex = toLogIndex(2);
  // No later entry has the term 1, because the first election is for a higher term.
  const termRuns = logged.termRuns.filter((run) => run.firstIndex >= firstIndex);
  const entries = logged.entries.filter((entry) => entry.index >= firstIndex);
  return { ...logged, snapshot, configurations, firstIndex, termRuns, entries };
}

/**
 * Starts the log of an initial member with one committed configuration entry, at index 1 of term 1. Every initial
 * member writes the same entry, so their logs match from the start (Raft, section 5.3), and the log is the only source
 * of truth about the membership.
 */
export async function foundLog(
  log: WriteAheadLog,
  configuration: Configuration | null,
): Promise<LoggedState> {
  if (configuration === null) {
    throw new ReplicaError('inconsistent-data', 'the log is empty: it was never written, or it was removed');
  }
  const term = toTerm(1);
  const index = toLogIndex(1);
  const hardState = { term, vote: null, commit: index };
  const entry = { kind: 'configuration', term, index, configuration } as const;
  await log.append([{ hardState, entries: [entry], sync: true }]);
  return {
    hardState,
    snapshot: null,
    configurations: [entry],
    firstIndex: index,
    lastIndex: index,
    termRuns: [{ term, firstIndex: index }],
    entries: [entry],
  };
}
