import type { Wording } from '@quorate/protocol/internal';
import type { LogIndex, MemberId } from '@quorate/raft';
import type { Identity } from '@quorate/storage';
import type { StoredIdentity } from '@quorate/storage/internal';
import type { Peer } from '../../peers/peer-transport.ts';
import type { Admission } from '../admission.ts';
import type { Asked } from './answers.ts';
import type { BootstrapNote } from './bootstrap-note.ts';
import type { OwnBackup } from './own-backup.ts';

export type Ids = { readonly clusterId: bigint; readonly memberId: MemberId };
export type FormerOwner = Ids & Partial<StoredIdentity>;

/** What a process knows before it asks any peer: its options, and the contents of its data directory. */
export type StartSettings = {
  readonly name: string;
  readonly peerUrl: string;
  /** The cluster id and member id that are derived from `initial-cluster` and the token. */
  readonly ids: Ids;
  /** The peer URLs of the other members in `initial-cluster`. */
  readonly listed: readonly string[];
  /** Whether `initial-cluster` contains this member's name. */
  readonly isListed: boolean;
  readonly state: 'new' | 'existing' | 'auto';
  readonly hasSecret: boolean;
  /** Whether the process can ask the cluster to add it, with a cluster secret or through the `admit` hook. */
  readonly canRequestAdmission: boolean;
  /**
   * The hash of `initial-cluster-token`. Undefined if no token was given: the member then joins a cluster with any
   * token.
   */
  readonly tokenHash?: bigint | undefined;
  readonly waitsForBackup: boolean;
  readonly directory:
    | { readonly kind: 'empty' }
    /**
     * Data with which the member cannot run. `owner` is the member that wrote the data, or null if the identity file
     * is damaged.
     */
    | { readonly kind: 'unusable'; readonly owner: FormerOwner | null }
    /** The data of a single-member cluster, although `initial-cluster` now lists other members. */
    | { readonly kind: 'lone' };
  readonly limits: StartLimits;
};

export type StartLimits = {
  readonly answerTimeoutMs: number;
  /** The pause between two rounds of asking the peers. */
  readonly retryMs: number;
  /**
   * How long the member listens for incoming connections before it bootstraps a cluster. Running members try to
   * reconnect to a lost peer at least once a second.
   */
  readonly listenMs: number;
  /**
   * With the state `new`, how long the member waits for unreachable initial members before it bootstraps without them.
   * One of them may have been restored from a backup, in which case this member must join it instead.
   */
  readonly gatherMs: number;
  /** With the state `existing`, the number of rounds after which the start times out. */
  readonly roundsMax: number;
  /** How long a bucket or a folder may fail or not respond before the backup search times out. */
  readonly backupTimeoutMs: number;
};

/** What earlier rounds have established. */
export type StartMemory = {
  /** The member id that this process's latest admission request has returned. */
  readonly admittedAs: MemberId | null;
  /**
   * Whether the process has the state `new`, but has found a running cluster that it must join instead of
   * bootstrapping.
   */
  readonly isAdded: boolean;
  /**
   * The first round in which all initial members were found empty although their cluster has a backup, or null. A few
   * rounds later, the process refuses to start with `backup-exists` (see `waitToBootstrap`).
   */
  readonly refusedInRound: number | null;
};

/** The progress of the search for a backup in one bucket or folder. */
export type SearchFacts = {
  readonly option: 'backup-url' | 'backup-dir';
  readonly source: string;
  /** Null until the search has ended. */
  readonly answer: 'no-backup' | (OwnBackup & { readonly restoreStep: Wording }) | null;
  /**
   * The reason for the latest failure, and the time from the first failure to the latest (`forMs`). Null if the
   * search has not failed.
   */
  readonly failure: { readonly reason: Wording; readonly forMs: number } | null;
  /** The time since the source last responded, or since the search began if the source has not responded yet. */
  readonly silentMs: number;
  readonly elapsedMs: number;
};

export type StartFacts = StartSettings &
  StartMemory & {
    /** The peer URLs of the other listed members, and of running members that have connected to this process. */
    readonly others: readonly string[];
    /**
     * The answers from `others`, and from any further members in the latest configuration that `others` have
     * reported.
     */
    readonly asked: readonly Asked[];
    /**
     * The answer that came from this member's own peer URL, if it did not come from this very process. Null if this
     * process was the one that answered, or if the URL was not asked.
     */
    readonly atOwnUrl: Asked | null;
    /**
     * A running member that connects to this process announces the log index of its committed configuration. This is
     * the highest such index so far, or 0 if no member has connected.
     */
    readonly heardOf: number;
    /** Null until the searches have begun. Empty if there is nothing to search. */
    readonly searches: readonly SearchFacts[] | null;
    /** The number of this round, starting at 1. */
    readonly round: number;
    /** The time from the start of `runStart` until this round began to ask the peers. */
    readonly listenedMs: number;
    /** The time from the start of `runStart` until now. */
    readonly elapsedMs: number;
  };

/** The facts about a backup that was found only after the cluster was bootstrapped. See `decideLateBackup`. */
export type LateFacts = {
  readonly note: BootstrapNote;
  /**
   * Whether the running cluster can recognize its own backups. True if every write that the cluster has backed up was
   * stored with its history id, the random id that it got at its bootstrap. In that case, a backup that has writes but
   * lacks this id is certainly not of the running cluster's data.
   */
  readonly marksOwnBackups: boolean;
  readonly backup: OwnBackup;
  readonly isWrittenBeforeBootstrap: boolean;
};

/** The identity of this member in the cluster that it joins. */
export type Joined = {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
  /** The log index of the configuration with which this member joins. */
  readonly joinedAt: LogIndex;
  /** The other members in the configuration at `joinedAt`. */
  readonly joinedPeers: readonly Peer[];
} & Pick<Identity, 'restoredFrom' | 'origin' | 'unpublished' | 'history' | 'tokenHash'>;

export type RefusalCode =
  | 'clusters-differ'
  | 'other-history'
  | 'not-added'
  | 'already-started'
  | 'cluster-unreachable'
  | 'backup-exists'
  | 'runs-alone'
  | 'unusable-data';

/** A decision that ends the rounds of `runStart`. */
export type StartOutcome =
  | { readonly kind: 'open' }
  /** `passed` has the backup searches that found nothing or timed out. */
  | { readonly kind: 'bootstrap'; readonly passed: readonly SearchFacts[] }
  | { readonly kind: 'join'; readonly joined: Joined }
  | { readonly kind: 'refuse'; readonly code: RefusalCode; readonly reason: Wording };

export type StartDecision =
  | StartOutcome
  | { readonly kind: 'search-backups' }
  /** One of the members at `urls` must add this process to the cluster first. */
  | { readonly kind: 'request-admission'; readonly admission: Admission; readonly urls: readonly string[] }
  /** `reason` is null for a short wait that is part of a normal start. */
  | { readonly kind: 'wait'; readonly reason: Wording | null; readonly remember?: Partial<StartMemory> };
