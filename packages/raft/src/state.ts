import { assert } from './assert.ts';
import type { Configuration } from './configuration.ts';
import type { HardState, SnapshotDescription } from './entry.ts';
import { EntryMemory } from './entry-memory.ts';
import { type LogIndex, type MemberId, type MonotonicMs, offsetIndex, type Term } from './identifiers.ts';
import { entryBytes, type Log } from './log.ts';
import type { RaftOptions } from './options.ts';
import type { Progress } from './progress.ts';
import type { LoggedConfiguration, RestoredState } from './restored-state.ts';

/**
 * The whole state of a member. It is plain data (records, arrays, maps and immutable entries), so that a model checker
 * can copy and compare it. `cloneState` copies it.
 */
export type State = {
  readonly id: MemberId;
  /** The latest term that this member has seen (Raft, figure 2: currentTerm). It never decreases. */
  term: Term;
  /** The candidate that this member voted for in `term` (Raft, figure 2: votedFor). Changes at most once a term. */
  vote: MemberId | null;
  role: RoleState;
  readonly log: Log;
  /** The highest index known to be committed (Raft, figure 2: commitIndex). It may exceed the durable index. */
  commit: LogIndex;
  /**
   * The configuration at the start of the log, and all configurations in the log, ascending by index. The last one is
   * in force, even if it is not committed. If a truncation removes it, the previous one is in force again (Raft,
   * section 6).
   */
  readonly configurations: LoggedConfiguration[];
  /** The newest durable snapshot of this member's state machine. */
  snapshot: SnapshotDescription | null;
  /** The snapshot that is replacing the state machine now. */
  installing: SnapshotDescription | null;
  readonly persistence: Persistence;
  readonly applying: Applying;
  readonly election: ElectionTimer;
  /** Reads that were forwarded to the leader and are not answered, by the id in the message. */
  readonly forwardedReads: Map<number, ForwardedReadState>;
  nextForwardedRead: number;
};

/** A role, and the state that a member has only in this role. */
export type RoleState =
  | { readonly kind: 'follower'; leader: MemberId | null }
  /** Asks for pre-votes, and has changed neither term nor vote (dissertation, section 9.6). */
  | { readonly kind: 'pre-candidate'; readonly votes: Map<MemberId, boolean> }
  /** `votes` contains the member's own vote once it is durable. */
  | { readonly kind: 'candidate'; readonly votes: Map<MemberId, boolean> }
  | LeaderState;

export type LeaderState = {
  readonly kind: 'leader';
  /** All other members of the configuration, including learners. */
  readonly peers: Map<MemberId, Progress>;
  /** The index of the term's first entry. Once that entry is committed, the commit index is known to be current. */
  readonly termStart: LogIndex;
  heartbeatElapsedTicks: number;
  quorumCheckElapsedTicks: number;
  /** Data bytes of the uncommitted entries. */
  uncommittedBytes: number;
  readonly rounds: Rounds;
  readonly lease: Lease;
  /** The transfer of leadership that is under way. */
  transfer: { readonly to: MemberId; elapsedTicks: number; timeoutNowSent: boolean } | null;
};

/** Rounds of heartbeats. If a quorum answers one, this member was the leader when it sent the round. */
export type Rounds = {
  /** The number of the last round that was sent; 0 before the first. */
  started: number;
  /** The number of the last round that a quorum has answered. */
  confirmed: number;
  /** Reads that arrived after the last round was sent. The next round confirms them. */
  waiting: PendingRead[];
  /** Reads that wait for the answers to their round, oldest first. */
  readonly batches: {
    readonly round: number;
    readonly index: LogIndex;
    readonly reads: readonly PendingRead[];
  }[];
  /** The number of reads in `waiting` and `batches`. */
  pendingReads: number;
};

/** `from` is null for a read of this member's own clients. */
export type PendingRead = { readonly from: MemberId | null; readonly id: number };

/** The leader's part of the read lease. The promises of the peers are in their `Progress`. */
export type Lease = {
  /** The times at which the latest rounds were sent, oldest first. */
  readonly sent: { readonly round: number; readonly sentMs: MonotonicMs }[];
  /** A transfer has invited a peer to campaign at any time, so there is no lease for the rest of the term. */
  forfeited: boolean;
};

/** Writes that are under way, and what is durable. */
type Persistence = {
  nextBatch: number;
  /** The last hard state that was handed out for writing. */
  handedOut: HardState;
  durableTerm: Term;
  durableVote: MemberId | null;
  /** The log up to here is on this member's disk. */
  durableIndex: LogIndex;
  /** Writes that were handed out and are not durable yet, oldest first. */
  readonly pending: PendingBatch[];
  /** The sum of `bytes` over `pending`. */
  pendingBytes: number;
};

/** `lastIndex` is the last entry that this write makes durable. It is lowered when a later write replaces entries. */
type PendingBatch = {
  readonly batch: number;
  readonly term: Term;
  readonly vote: MemberId | null;
  /** The data bytes of its entries. */
  readonly bytes: number;
  lastIndex: LogIndex;
};

export type Applying = {
  /** The state machine has applied everything up to here (Raft, figure 2: lastApplied). */
  applied: LogIndex;
  /** The last entry that was handed out to be applied. */
  handedOut: LogIndex;
  /** Entries that were handed out and are not applied yet, oldest first. */
  readonly batches: { readonly lastIndex: LogIndex; readonly entries: number; readonly bytes: number }[];
  entries: number;
  bytes: number;
  /** The next entries are being read from storage. */
  readPending: boolean;
};

type ElectionTimer = {
  /** Ticks since this member heard a leader, voted or campaigned. */
  elapsedTicks: number;
  /** Drawn from [electionTimeoutTicks, 2 * electionTimeoutTicks). election.ts changes it to time pre-votes. */
  timeoutTicks: number;
  /**
   * Until this time the member helps to elect no other leader, because its leader may answer reads by a lease. Null
   * until the first step: after a restart a member does not know what it promised. Only with `reads: 'lease'`.
   */
  promisedUntilMs: MonotonicMs | null;
};

type ForwardedReadState = { readonly id: number; elapsedTicks: number };

/** Creates the state of a member that starts. Asserts that the parts of `restored` fit together. */
export function createState(options: RaftOptions, restored: RestoredState): State {
  const log = restoreLog(restored);
  const lastRun = log.termRuns.at(-1);
  // The log of an initial member starts with an entry of term 1, for which there was no election.
  const bootstrapped = lastRun !== undefined && lastRun.term > restored.hardState.term;
  const term = bootstrapped ? lastRun.term : restored.hardState.term;
  const vote = bootstrapped ? null : restored.hardState.vote;
  const snapshotIndex = restored.snapshot?.index ?? 0;
  const commit = Math.max(restored.hardState.commit, restored.applied, snapshotIndex) as LogIndex;
  assert(commit <= log.lastIndex, 'committed entries are missing from the log');
  assert(restored.applied <= log.lastIndex, 'the state machine is ahead of the log');
  assert(restored.applied >= log.firstIndex - 1, 'the state machine is behind the start of the log');
  return {
    id: options.id,
    term,
    vote,
    role: { kind: 'follower', leader: null },
    log,
    commit,
    configurations: restoreConfigurations(restored),
    snapshot: restored.snapshot,
    installing: null,
    persistence: {
      nextBatch: 1,
      handedOut: restored.hardState,
      durableTerm: restored.hardState.term,
      durableVote: restored.hardState.vote,
      durableIndex: log.lastIndex,
      pending: [],
      pendingBytes: 0,
    },
    applying: {
      applied: restored.applied,
      handedOut: restored.applied,
      batches: [],
      entries: 0,
      bytes: 0,
      readPending: false,
    },
    election: {
      elapsedTicks: 0,
      timeoutTicks: options.electionTimeoutTicks + options.random(options.electionTimeoutTicks),
      promisedUntilMs: null,
    },
    forwardedReads: new Map(),
    // An answer to a read from before a restart must not match a new read.
    nextForwardedRead: options.random(2 ** 20) * 2 ** 32,
  };
}

/** The configuration in force: the last one in the log, committed or not (Raft, section 6). */
export function configurationOf(state: State): Configuration {
  const last = state.configurations.at(-1);
  return last === undefined ? noConfiguration : last.configuration;
}

/** The last configuration that is known to be committed, or undefined. */
export function committedConfigurationOf(state: State): LoggedConfiguration | undefined {
  return state.configurations.findLast(({ index }) => index <= state.commit);
}

/** The leader of `term`, as far as this member knows. */
export function leaderOf(state: State): MemberId | null {
  switch (state.role.kind) {
    case 'leader':
      return state.id;
    case 'follower':
      return state.role.leader;
    case 'pre-candidate':
    case 'candidate':
      return null;
  }
}

/** Copies a state so that changes to the copy do not affect the original. Entries are immutable, and are shared. */
export function cloneState(state: State): State {
  const { log, configurations, ...rest } = state;
  return {
    ...cloneData(rest),
    log: { ...log, termRuns: [...log.termRuns], cache: [...log.cache] },
    configurations: [...configurations],
  };
}

/** The configuration of a new member that is not in a cluster yet. It waits for a leader. */
const noConfiguration: Configuration = {
  voters: [],
  outgoingVoters: [],
  learners: [],
  learnersNext: [],
  addresses: [],
};

function restoreLog(restored: RestoredState): Log {
  const { snapshot, firstIndex, lastIndex, termRuns, entries } = restored;
  const previous = offsetIndex(firstIndex, -1);
  assert(lastIndex >= previous, 'the last index is no less than the first, less one');
  assert(
    previous === 0 || (snapshot !== null && snapshot.index >= previous),
    'a snapshot covers what left the log',
  );
  assert((termRuns.length === 0) === (lastIndex === previous), 'term runs cover the log');
  assert(termRuns.length === 0 || termRuns[0]?.firstIndex === firstIndex, 'term runs start with the log');
  assert(entries.length === 0 || entries.at(-1)?.index === lastIndex, 'cached entries end with the log');
  return {
    firstIndex,
    previousTerm: previous === 0 ? (0 as Term) : snapshot?.index === previous ? snapshot.term : null,
    lastIndex,
    termRuns: [...termRuns],
    cache: [...entries],
    cacheBytes: entries.reduce((bytes, entry) => bytes + entryBytes(entry), 0),
    memory: new EntryMemory(),
  };
}

function restoreConfigurations(restored: RestoredState): LoggedConfiguration[] {
  const { snapshot, configurations } = restored;
  if (snapshot === null) {
    return configurations.map(({ index, configuration }) => ({ index, configuration }));
  }
  const later = configurations.filter((logged) => logged.index > snapshot.index);
  return [
    { index: snapshot.index, configuration: snapshot.configuration },
    ...later.map(({ index, configuration }) => ({ index, configuration })),
  ];
}

/** Copies nested records, arrays and maps. */
function cloneData<T>(value: T): T {
  if (Array.isArray(value)) {
    return value.map((item: unknown) => cloneData(item)) as T;
  }
  if (value instanceof Map) {
    return new Map([...value].map(([key, item]: [unknown, unknown]) => [key, cloneData(item)])) as T;
  }
  if (typeof value !== 'object' || value === null) {
    return value;
  }
  return Object.fromEntries(
    Object.entries(value).map(([key, item]: [string, unknown]) => [key, cloneData(item)]),
  ) as T;
}
