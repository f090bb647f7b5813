import type { Wording } from '@quorate/text';
import type { LogIndex, MemberId } from '@quorate/raft';
import type { Identity, StoredIdentity } from '@quorate/storage';
import type { Peer } from '../../peers/peer-transport.ts';
import type { Admission } from '../admission.ts';
import type { Asked } from './answers.ts';
import type { BootstrapNote } from './bootstrap-note.ts';
import type { BackupOption, OwnBackup } from './own-backup.ts';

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
   * How long the member waits for unreachable initial members before it bootstraps without them. Applies if the
   * effective `initial-cluster-state` is `new` (see `effectiveState`). An unreachable member may have been restored
   * from a backup. This member must then join the restored cluster instead of bootstrapping.
   */
  readonly gatherMs: number;
  /**
   * The number of rounds after which the start times out. Applies if the effective `initial-cluster-state` is
   * `existing` (see `effectiveState`).
   */
  readonly roundsMax: number;
  /** How long a member with data waits for the search of its backup. A member without data has no time limit. */
  readonly backupTimeoutMs: number;
};

/** What earlier rounds have established. */
export type StartMemory = {
  /** The member id that this process's latest admission request has returned. */
  readonly admittedAs: MemberId | null;
  /**
   * Whether the process has found a running cluster although `initial-cluster-state` is `new`. The process must then
   * join that cluster instead of bootstrapping.
   */
  readonly isAdded: boolean;
  /**
   * The first round in which a backup of the cluster was known to exist and no initial member had data, or null. A few
   * rounds later, the start fails with the code `backup-exists` (see `waitToBootstrap`).
   */
  readonly refusedInRound: number | null;
};

/** The progress of the search for a backup in one bucket or folder. */
export type SearchFacts = {
  readonly option: BackupOption;
  readonly source: string;
  /** Null until the search has ended. */
  readonly answer: 'no-backup' | (OwnBackup & { readonly restoreStep: Wording }) | null;
  /** The reason for the latest failure. Null if the search has not failed. */
  readonly failure: Wording | null;
  readonly elapsedMs: number;
};

export type StartFacts = StartSettings &
  StartMemory & {
    /** The peer URLs of the other listed members, and of running members that have connected to this process. */
    readonly others: readonly string[];
    /**
     * The answers of the peers. The process first asks `others`, which report their configurations. It then asks any
     * further members that the latest of those configurations lists.
     */
    readonly asked: readonly Asked[];
    /**
     * The result of asking this member's own peer URL, where another process may be listening. Null if this process
     * answered the request itself, or if no request was sent.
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
   * Whether the running cluster can recognize its own backups by their history id. The history id is a random id that
   * the cluster got at its bootstrap. True if the cluster has stored this id with every write that it has backed up. A
   * backup that contains writes but lacks the id then cannot come from the running cluster.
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
  /** `passed` lists the backup searches that found nothing. It is empty if any search is still pending. */
  | { readonly kind: 'bootstrap'; readonly passed: readonly SearchFacts[] }
  | { readonly kind: 'join'; readonly joined: Joined }
  | { readonly kind: 'refuse'; readonly code: RefusalCode; readonly reason: Wording };

export type StartDecision =
  | StartOutcome
  | { readonly kind: 'search-backups' }
  /** One of the members at `urls` must add this process to the cluster first. */
  | { readonly kind: 'request-admission'; readonly admission: Admission; readonly urls: readonly string[] }
  /** `reason` is null for a short wait that is part of a normal start. */
  | {
      readonly kind: 'wait';
      readonly reason: Wording | null;
      readonly remember?: Partial<StartMemory>;
      /** What the member waits for. Default: its peers. */
      readonly waitsFor?: 'backup';
    };
