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

/** What a process knows before it asks anybody: its options, and what its data directory holds. */
export type StartSettings = {
  readonly name: string;
  readonly peerUrl: string;
  /** The ids that its list and its token give. */
  readonly ids: Ids;
  /** The peer URLs of the others on its list. */
  readonly listed: readonly string[];
  /** Whether the list has its own name. */
  readonly isListed: boolean;
  readonly state: 'new' | 'existing' | 'auto';
  readonly hasSecret: boolean;
  /** Whether it has a way to ask the cluster to add it. */
  readonly canRequestAdmission: boolean;
  /** The hash of the token that it was given. Default: it was given none, and joins a cluster with any token. */
  readonly tokenHash?: bigint | undefined;
  readonly waitsForBackup: boolean;
  readonly directory:
    | { readonly kind: 'empty' }
    /** `owner` is null if the identity is damaged too. */
    | { readonly kind: 'unusable'; readonly owner: FormerOwner | null }
    /** A cluster of this member alone, whose list now names others. */
    | { readonly kind: 'lone' };
  readonly limits: StartLimits;
};

export type StartLimits = {
  readonly answerTimeoutMs: number;
  /** The pause between two rounds of questions. */
  readonly retryMs: number;
  /** For how long the member listens before it bootstraps a cluster. Running members greet a lost one at least once a second. */
  readonly listenMs: number;
  /** With the state `new`, for how long it waits for silent initial members. One of them may have been restored. */
  readonly gatherMs: number;
  /** With the state `existing`, the rounds after which a member that cannot ask to be added gives up. */
  readonly roundsMax: number;
  /** For how long a bucket or a folder may fail or be silent before its search is given up. */
  readonly backupTimeoutMs: number;
};

/** What earlier rounds have established. */
export type StartMemory = {
  /** The id that its latest admission has returned. */
  readonly admittedAs: MemberId | null;
  /** Whether a running cluster has added it, although it was told that its cluster is new. */
  readonly isAdded: boolean;
  /** The round since which all initial members are known to be empty beside their backup. */
  readonly refusedInRound: number | null;
};

/** How far the search of a bucket or a folder has come. */
export type SearchFacts = {
  readonly option: 'backup-url' | 'backup-dir';
  readonly source: string;
  /** Null until the search has ended. */
  readonly answer: 'no-backup' | (OwnBackup & { readonly restoreStep: Wording }) | null;
  /** The latest failure, and the time from the first to that one. */
  readonly failure: { readonly reason: Wording; readonly forMs: number } | null;
  readonly silentMs: number;
  readonly elapsedMs: number;
};

export type StartFacts = StartSettings &
  StartMemory & {
    /** The peer URLs of the listed members, and of members that have greeted it. */
    readonly others: readonly string[];
    /** The answers of the others, and of the members that they name. */
    readonly asked: readonly Asked[];
    /** What has answered at its own URL. Null if that was this process, or nobody was asked. */
    readonly atOwnUrl: Asked | null;
    /** The log index of the latest configuration with which a running member has greeted it. */
    readonly heardOf: number;
    /** Null until the searches have begun. Empty if there is nothing to search. */
    readonly searches: readonly SearchFacts[] | null;
    /** From 1. */
    readonly round: number;
    /** The time from the start until this round's questions, and until now. */
    readonly listenedMs: number;
    readonly elapsedMs: number;
  };

/** What a cluster has found in its backups since its bootstrap. */
export type LateFacts = {
  readonly note: BootstrapNote;
  /** Whether the cluster's own backups with writes all have its history id, so that any other is of another timeline. */
  readonly marksOwnBackups: boolean;
  readonly backup: OwnBackup;
  readonly isWrittenBeforeBootstrap: boolean;
};

/** The identity of this member in the cluster that it joins. */
export type Joined = {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
  readonly joinedAt: LogIndex;
  /** The other members in the configuration at that index. */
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

/** A decision that ends the start's loop. */
export type StartOutcome =
  | { readonly kind: 'open' }
  /** `passed`: the searches that have ended without a backup, or were given up. */
  | { readonly kind: 'bootstrap'; readonly passed: readonly SearchFacts[] }
  | { readonly kind: 'join'; readonly joined: Joined }
  | { readonly kind: 'refuse'; readonly code: RefusalCode; readonly reason: Wording };

export type StartDecision =
  | StartOutcome
  | { readonly kind: 'search-backups' }
  /** One of the members at `urls` must admit it first. */
  | { readonly kind: 'request-admission'; readonly admission: Admission; readonly urls: readonly string[] }
  /** A short wait that is part of a usual start has no reason. */
  | { readonly kind: 'wait'; readonly reason: Wording | null; readonly remember?: Partial<StartMemory> };
