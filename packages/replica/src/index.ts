export { AutoCompaction } from './auto-compaction.ts';
export type { AutoCompactionPolicy } from './options/history-options.ts';
export type { Call, CancelSignal } from './call.ts';
export { digestRecords } from './integrity/digest-records.ts';
export {
  defaultMembershipLimits,
  type MembershipChange,
  type MembershipLimits,
  type MembershipOutcome,
} from './peers/membership-change.ts';
export {
  type LeaseTime,
  type PeerAnswer,
  PeerCallError,
  type PeerCallErrorCode,
  type PeerRefusal,
  PeerRefused,
  type PeerRequest,
  type PeerResponse,
  type ResponseTo,
} from './peers/peer-call.ts';
export {
  type CallSending,
  PeerCalls,
  refuse,
} from './peers/peer-calls.ts';
export type { Peer, PeerEvents, PeerTransport } from './peers/peer-transport.ts';
export type { Clock, Logger, Random, Timer } from './ports.ts';
export { type LeaseDriver, type LeaseLife, LeaseService } from './leases/lease-service.ts';
export { type RangeStreamPart, streamRange } from './reads/range-stream.ts';
export { ReadTurns } from './reads/read-turns.ts';
export type { ReportSource } from './reports/reports.ts';
export { PendingKeys } from './nilext/pending-keys.ts';
export { fastQuorum, recoveryThreshold } from './nilext/quorum.ts';
export { type IdentifiedOperation, recoverOperations } from './nilext/recover-operations.ts';
export { FastWrites, type Recording } from './nilext/fast-writes.ts';
export { isStateDamage, type MemberData } from './member-data.ts';
export { type MemberOptions, openMember } from './open-member.ts';
export { type SessionDriver, SessionService } from './sessions/session-service.ts';
export type { VersionPolicy } from './options/version-policy.ts';
export type { MemberVersion } from './version/member-versions.ts';
export { Replica } from './replica.ts';
export { foundLog } from './opening/restore-core.ts';
export { logHolds } from './opening/load-snapshot.ts';
export {
  type CompactionPolicy,
  defaultTransferLimits,
  pieceMaxBytes,
  type SnapshotOptions,
  type TransferLimits,
} from './options/snapshot-options.ts';
export { ReplicaError, type ReplicaErrorCode, replicaErrorCodes } from './replica-error.ts';
export type { BackupLimits, BackupOptions, BackupStatus } from './options/backup-options.ts';
export type { CoreObserver } from './options/core-observer.ts';
export type {
  HealthOptions,
  ReplicaLimits,
  ReplicaMeasures,
  ReplicaOptions,
  ReplicaStatus,
} from './options/replica-options.ts';
export * from './deprecated.ts';
