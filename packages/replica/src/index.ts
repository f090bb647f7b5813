export type { AutoCompactionPolicy } from './options/history-options.ts';
export type { Call, CancelSignal } from './call.ts';
export { digestRecords } from './integrity/digest-records.ts';
export { type MembershipChange, type MembershipOutcome } from './peers/membership-change.ts';
export {
  type LeaseTime,
  type PeerAnswer,
  PeerCallError,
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
export { type LeaseDriver, LeaseService } from './leases/lease-service.ts';
export { streamRange } from './reads/range-stream.ts';
export { ReadTurns } from './reads/read-turns.ts';
export type { ReportSource } from './reports/reports.ts';
export { PendingKeys } from './nilext/pending-keys.ts';
export { fastQuorum, recoveryThreshold } from './nilext/quorum.ts';
export { type IdentifiedOperation, recoverOperations } from './nilext/recover-operations.ts';
export { FastWrites } from './nilext/fast-writes.ts';
export { isStateDamage, type MemberData } from './member-data.ts';
export { type MemberOptions, openMember } from './open-member.ts';
export { type SessionDriver, SessionService } from './sessions/session-service.ts';
export type { VersionPolicy } from './options/version-policy.ts';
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
export { ReplicaError, type ReplicaErrorCode } from './replica-error.ts';
export type { BackupLimits, BackupOptions, BackupStatus } from './options/backup-options.ts';
export type { CoreObserver } from './options/core-observer.ts';
export type {
  HealthOptions,
  ReplicaLimits,
  ReplicaMeasures,
  ReplicaOptions,
  ReplicaStatus,
} from './options/replica-options.ts';
export { LoadShedder } from './load-shedder.ts';
export { CleanupStack } from './cleanup-stack.ts';
export { LargestPrefixes } from './integrity/largest-prefixes.ts';
export { defaultVersionPolicy, servedVersionMin } from './options/version-policy.ts';
export type { ChainCheck } from './shipper/chain-check.ts';
export { Rotation } from './reads/rotation.ts';
export { defaultRetention, type RetentionPolicy } from './options/history-options.ts';
export { type Admission, admit } from './membership/admission.ts';
export type { Asked, Description } from './membership/start/answers.ts';
export { BootstrapGuard, type BootstrapGuardOptions } from './membership/start/bootstrap-guard.ts';
export { defaultStartLimits, mustBeAdded } from './membership/start/decide-start.ts';
export { isFalseStart } from './membership/start/false-start.ts';
export { createdWithout, mustSearch } from './membership/start/older-history.ts';
export {
  type BackupOption,
  type BackupQuery,
  emptyRevision,
  isOfInitialMembers,
  type OwnBackup,
} from './membership/start/own-backup.ts';
export { runStart, type StartPeers } from './membership/start/run-start.ts';
export type { Joined, StartLimits, StartOutcome, StartSettings } from './membership/start/start-facts.ts';
export type { MachineTime, RenewalFile } from './options/renewal-file.ts';
export { readHeldWrites } from './nilext/read-held-writes.ts';
export { sleep } from './pause.ts';
export { type OwnerWaitOptions, waitForOwners } from './wait-for-owners.ts';
export { sourcesOf } from './sources-of.ts';
export {
  areOfOtherTimelines,
  claimOf,
  type HistoryClaim,
  type StampedMessage,
  type StampedRequest,
} from './identity/history-claim.ts';
export { type TimelineHandshake, timelineHandshakeOf } from './identity/timeline-handshake.ts';
export { CallStages, type Stage, type StageSources, type StageTimes } from './timing/call-stages.ts';
export { LoopStalls } from './timing/loop-stalls.ts';
export type { SimulatedLimits } from './driver/client-requests.ts';
export { waitAtMost } from './shipper/job.ts';
