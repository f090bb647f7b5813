import type { AlarmType } from '@quorate/text/findings';
import type { NamedQuota } from './quota-fill.ts';
import type { UpgradeStage } from './upgrade-stage.ts';

/** What a tool has found out about a cluster. `quorate doctor` asks every member, and the console reads one report. */
export type ClusterFacts = {
  readonly members: readonly MemberFacts[];
  /** Whether members join with a cluster secret. */
  readonly hasSecret: boolean;
  /** Who has asked the members, and at which URLs, in the form "this host can reach the client URLs". */
  readonly route: string;
  /** Null if no member returned them. The member 0 stands for all. */
  readonly alarms?: readonly { readonly type: AlarmType; readonly memberId: bigint }[] | null;
  /** A sentence that explains the alarm NOSPACE. */
  readonly largest?: string;
  /** The quotas of the prefixes that the user may read, the fullest first, or why they are unknown. */
  readonly quotas?: readonly NamedQuota[] | string;
  /** How far an upgrade has come, or why that is unknown. Null without a cluster version. */
  readonly upgrade?: UpgradeStage | string | null;
};

/** An optional fact is absent if the member has not told it. */
export type MemberFacts = {
  readonly id: bigint;
  /** As the tool shows it. `exactName` is for commands, if that differs. */
  readonly name: string;
  readonly exactName?: string;
  readonly isLearner: boolean;
  readonly clientUrls: readonly string[];
  /** Null if the member runs. `where` follows "does not answer", and `advice` replaces the usual one. */
  readonly silence: Readonly<{ problem: string; where: string; advice: string | null }> | null;
  /** It acknowledges no write even if it answers, for example because its disk hangs. */
  readonly isOut?: boolean;
  /** It has not answered for itself, as behind a load balancer, but is known to serve. */
  readonly servesUnseen?: boolean;
  /** What to do about it, if its peers have seen it with another timeline. */
  readonly otherTimeline?: string | null;
  readonly release?: string | undefined;
  /** 0 if it knows none. */
  readonly leader?: bigint;
  readonly isLeader?: boolean;
  readonly term?: number;
  readonly databaseInUseBytes?: number;
  readonly quotaBytes?: number;
  readonly disk?: Readonly<Disk>;
  readonly plaintextUrls?: readonly string[];
  /** Null if it has no `--backup-url`. */
  readonly backup?: BackupState | null;
  readonly settings?: readonly Setting[];
  /** What the member itself finds wrong. */
  readonly concerns?: readonly Concern[];
};

type Disk = { dataDirectory: string; freeBytes: number; totalBytes: number; problem: string | null };

export type Concern = Readonly<{ check: string; isFailure: boolean; text: string; advice: string }>;

/** packages/protocol/proto/quorate/v1/reports.proto explains the fields. */
export type Setting = { readonly name: string; readonly effect: string; readonly argument: string };

export type BackupMoment = { readonly revision: number; readonly timeMs: number };

/** packages/protocol/proto/quorate/v1/reports.proto explains the fields. */
export type BackupState = {
  readonly url: string;
  readonly keyId: string | null;
  readonly retentionMs: number;
  readonly isWriter: boolean;
  readonly ageMs: number;
  readonly isAgeExact?: boolean | undefined;
  readonly oldest: BackupMoment | null;
  readonly newest: BackupMoment | null;
  readonly problem: string | null;
};
