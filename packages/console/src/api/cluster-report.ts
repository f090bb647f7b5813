import type { BackupMoment, BackupState, Concern, Setting } from '@quorate/admin/findings';
import type { Api } from './api.ts';
import { idOf, numberOf } from './json-values.ts';
import { method } from './method.ts';

/** Ids are in hexadecimal. packages/protocol/proto/quorate/v1/reports.proto explains the fields. */
export type ClusterReport = {
  readonly clusterId: string;
  /** The member that has made the report. */
  readonly reporter: string;
  readonly members: readonly MemberReport[];
  /** Absent unless it was asked for, and the reporter has a backup and a release that measures it. */
  readonly backupSize?: BackupSize;
};

export type BackupSize = {
  readonly sizeBytes: number;
  /** 0 until a listing has succeeded. */
  readonly measuredMs: number;
  readonly isPartial: boolean;
  readonly problem: string | null;
};

export type MemberReport = {
  readonly id: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
  readonly alarms: readonly string[];
  /** Null if the member did not answer. `problem` says why. */
  readonly state: MemberState | null;
  readonly problem: string;
};

export type MemberState = {
  readonly version: string;
  readonly uptimeMs: number;
  /** Null if the member knows no leader. */
  readonly leader: string | null;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly revision: number;
  readonly sizeBytes: number;
  readonly sizeInUseBytes: number;
  readonly sizeMaxBytes: number;
  readonly diskFreeBytes: number;
  readonly diskTotalBytes: number;
  readonly memoryBytes: number;
  readonly pid?: number | undefined;
  /** When the first certificate expires. Null without certificates. */
  readonly certificatesUntilMs: number | null;
  /** The URLs at which other hosts reach the member without TLS. */
  readonly plaintextUrls: readonly string[];
  /** For how long a write to the log has had no answer. 0 unless the disk hangs. */
  readonly diskHungMs: number;
  readonly leaderPriority: number;
  /** Null if the member has no `--backup-url`. */
  readonly backup: BackupState | null;
  /** Which earlier moments the backup has lost. */
  readonly backupLoss?: string | undefined;
  /** Only administrators get them. */
  readonly settings?: readonly Setting[];
  /** Only administrators get them, and not from releases before 3.0.0. */
  readonly concerns?: readonly Concern[] | undefined;
  readonly samples: readonly Sample[];
};

export type Sample = {
  readonly endMs: number;
  readonly lengthMs: number;
  readonly changes: number;
  readonly writes: Durations;
  readonly reads: Durations;
  readonly flushes: Durations;
  readonly term: number;
  /** Null if the member knew no leader. */
  readonly leader: string | null;
};

export type Durations = { readonly count: number; readonly medianUs: number; readonly p99Us: number };

/** A message in JSON: numbers of 32 bits are numbers, those of 64 bits strings, and defaults are absent. */
type Json<Fields extends string, Numbers extends string = never> = {
  readonly [Field in Fields]?: string;
} & { readonly [Field in Numbers]?: number };

type JsonReport = Json<'cluster_id' | 'reporter'> & {
  readonly members?: readonly JsonMember[];
  readonly backup_size?: JsonSize;
};
type JsonSize = Json<'size_bytes' | 'measured_ms' | 'problem'> & { readonly is_partial?: boolean };
type JsonMember = Json<'id' | 'name' | 'problem'> & {
  readonly peer_urls?: readonly string[];
  readonly client_urls?: readonly string[];
  readonly is_learner?: boolean;
  readonly alarms?: readonly string[];
  readonly state?: JsonState;
};
type JsonState = Json<
  | 'version'
  | 'uptime_ms'
  | 'leader'
  | 'term'
  | 'commit_index'
  | 'applied_index'
  | 'revision'
  | 'size_bytes'
  | 'size_in_use_bytes'
  | 'size_max_bytes'
  | 'disk_free_bytes'
  | 'disk_total_bytes'
  | 'memory_bytes'
  | 'certificates_until_ms'
  | 'disk_hung_ms'
  | 'backup_loss',
  'leader_priority' | 'pid'
> & {
  readonly samples?: readonly JsonSample[];
  readonly plaintext_urls?: readonly string[];
  readonly backup?: JsonBackup;
  readonly settings?: { readonly options?: readonly Partial<Setting>[] };
  readonly concerns?: { readonly found?: readonly JsonConcern[] };
};
type JsonConcern = Json<'check' | 'text' | 'advice'> & { readonly is_failure?: boolean };
type JsonBackup = Json<'url' | 'key_id' | 'retention_ms' | 'age_ms' | 'problem'> & {
  readonly is_writer?: boolean;
  readonly is_age_exact?: boolean;
  readonly oldest?: JsonMoment;
  readonly newest?: JsonMoment;
};
type JsonMoment = Json<'revision' | 'time_ms'>;
type JsonSample = Json<'end_ms' | 'term' | 'leader', 'length_ms' | 'changes'> & {
  readonly writes?: JsonDurations;
  readonly reads?: JsonDurations;
  readonly flushes?: JsonDurations;
};
type JsonDurations = Json<never, 'count' | 'median_us' | 'p99_us'>;
type ReportRequest = { readonly samples: number; readonly with_backup_size?: true };

const cluster = method<ReportRequest, JsonReport>('quorate/reports/cluster', {
  timeoutMs: 10_000, // The member waits two seconds for the others.
});

/** Asks for a report on all members, with so many of their latest `samples`: 300 are ten minutes. */
export async function readClusterReport(
  api: Api,
  request: ReportRequest,
  signal?: AbortSignal,
): Promise<ClusterReport> {
  const { cluster_id, reporter, members = [], backup_size } = await api.call(cluster, request, signal);
  return {
    clusterId: idOf(cluster_id),
    reporter: idOf(reporter),
    members: members.map(memberOf),
    ...(backup_size && { backupSize: sizeOf(backup_size) }),
  };
}

function sizeOf(json: JsonSize): BackupSize {
  return {
    sizeBytes: numberOf(json.size_bytes),
    measuredMs: numberOf(json.measured_ms),
    isPartial: json.is_partial ?? false,
    problem: json.problem ?? null,
  };
}

function memberOf(json: JsonMember): MemberReport {
  return {
    id: idOf(json.id),
    name: json.name ?? '',
    peerUrls: json.peer_urls ?? [],
    clientUrls: json.client_urls ?? [],
    isLearner: json.is_learner ?? false,
    alarms: json.alarms ?? [],
    state: json.state === undefined ? null : stateOf(json.state),
    problem: json.problem ?? '',
  };
}

function stateOf(json: JsonState): MemberState {
  return {
    version: json.version ?? '',
    uptimeMs: numberOf(json.uptime_ms),
    leader: json.leader === undefined ? null : idOf(json.leader),
    term: numberOf(json.term),
    commitIndex: numberOf(json.commit_index),
    appliedIndex: numberOf(json.applied_index),
    revision: numberOf(json.revision),
    sizeBytes: numberOf(json.size_bytes),
    sizeInUseBytes: numberOf(json.size_in_use_bytes),
    sizeMaxBytes: numberOf(json.size_max_bytes),
    diskFreeBytes: numberOf(json.disk_free_bytes),
    diskTotalBytes: numberOf(json.disk_total_bytes),
    memoryBytes: numberOf(json.memory_bytes),
    pid: json.pid,
    certificatesUntilMs:
      json.certificates_until_ms === undefined ? null : numberOf(json.certificates_until_ms),
    plaintextUrls: json.plaintext_urls ?? [],
    diskHungMs: numberOf(json.disk_hung_ms),
    leaderPriority: json.leader_priority ?? 0,
    backup: json.backup === undefined ? null : backupOf(json.backup),
    backupLoss: json.backup_loss,
    settings: (json.settings?.options ?? []).map((each) => ({ name: '', effect: '', argument: '', ...each })),
    concerns: json.concerns && (json.concerns.found ?? []).map(concernOf),
    samples: (json.samples ?? []).map(sampleOf),
  };
}

function concernOf({ check = '', is_failure = false, text = '', advice = '' }: JsonConcern): Concern {
  return { check, isFailure: is_failure, text, advice };
}

function backupOf(json: JsonBackup): BackupState {
  return {
    url: json.url ?? '',
    keyId: json.key_id ?? null,
    retentionMs: numberOf(json.retention_ms),
    isWriter: json.is_writer ?? false,
    ageMs: numberOf(json.age_ms),
    isAgeExact: json.is_age_exact ?? false,
    oldest: momentOf(json.oldest),
    newest: momentOf(json.newest),
    problem: json.problem ?? null,
  };
}

function momentOf(json: JsonMoment | undefined): BackupMoment | null {
  return json === undefined ? null : { revision: numberOf(json.revision), timeMs: numberOf(json.time_ms) };
}

function sampleOf(json: JsonSample): Sample {
  return {
    endMs: numberOf(json.end_ms),
    lengthMs: json.length_ms ?? 0,
    changes: json.changes ?? 0,
    writes: durationsOf(json.writes),
    reads: durationsOf(json.reads),
    flushes: durationsOf(json.flushes),
    term: numberOf(json.term),
    leader: json.leader === undefined ? null : idOf(json.leader),
  };
}

function durationsOf(json: JsonDurations = {}): Durations {
  return { count: json.count ?? 0, medianUs: json.median_us ?? 0, p99Us: json.p99_us ?? 0 };
}
