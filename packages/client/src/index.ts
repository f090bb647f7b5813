// The package `quorate` exports only those of these names that packages/embedded/src/index.ts lists.
export type { Alarm, AlarmName } from './administration/alarm.ts';
export type { Authentication } from './administration/authentication.ts';
export type { Bytes } from './bytes.ts';
export type { CallOptions } from './calls/call-options.ts';
export type { QuorateClientOptions } from './client-options.ts';
export {
  type ConnectResult,
  type Connection,
  type Credentials,
  failedStream,
  type MessageStream,
  sessionKey,
  toSessionMetadata,
  tokenKey,
  type UnaryAttempt,
  type UnaryResult,
} from './transport/connection.ts';
export type { Clock, Random } from './clock.ts';
export type {
  BackgroundMessage,
  EndpointMessage,
  RetryMessage,
  TracedCall,
  TracedError,
} from './diagnostics/messages.ts';
export type { AddedMember, ClusterMember, Health, MemberStatus } from './administration/cluster.ts';
export type { ClusterVersion, MemberVersion } from './administration/cluster-version.ts';
export {
  compare,
  type CompareOperands,
  type CompareOperator,
  type CompareProperty,
  type Comparison,
  exists,
  missing,
} from './keys/compare.ts';
export type { Clients, ClientsOptions } from './administration/clients.ts';
export type { BackupDiagnosis, MemberDiagnosis, PeerDiagnosis } from './administration/diagnosis.ts';
export type { Defragmentation } from './administration/defragment.ts';
export type { Quota, QuotaLimits, Quotas } from './administration/quotas.ts';
export { withReserve } from './calls/reserve-option.ts';
export type { KvHash } from './administration/kv-hash.ts';
export type { PrefixUsage, Usage, UsageOptions, UsageSum } from './administration/usage.ts';
export type { RevisionTimes } from './administration/revision-times.ts';
export { parseEndpoint, parseEndpoints } from './transport/endpoint.ts';
export type { KeyRange } from './keys/key-range.ts';
export type { JobRules } from './jobs/job-definition.ts';
export type { RunRecord, RunState } from './jobs/job-records.ts';
export type { Jobs, JobStatus } from './jobs/jobs.ts';
export { KeyValue, type KeyValueJson } from './keys/key-value.ts';
export type { UserOptions } from './sessions/login.ts';
export type { Candidacy, LeaderFunction, LeaderTerm, LeadOptions } from './coordination/candidacy.ts';
export type { RegisterOptions, Registration } from './coordination/registration.ts';
export type { Leader, Leadership } from './coordination/election.ts';
export type { Guarded, HeldOptions, WriteOptions } from './keys/held.ts';
export type { Lease, LeaseOptions, LeaseStatus } from './keys/lease.ts';
export type { Lock, TryLockOptions } from './coordination/lock.ts';
export { type ManyOptions, type PutManyOptions, transactionOperationsMax } from './keys/many.ts';
export {
  type DeleteOptions,
  type DeleteResult,
  type ExpiringPutOptions,
  type IncrementOptions,
  type Operation,
  operation,
  type OperationResult,
  type PutIfMissingOptions,
  type PutOptions,
  type PutResult,
  type RevisionOptions,
  type TransactionParts,
} from './keys/operation.ts';
export { networkConnector } from './calls/network-connector.ts';
export type { OperationConnection } from './transport/operation-stream.ts';
export { Operations } from './transport/operations.ts';
export type { LockOptions, WaitOptions } from './coordination/ownership.ts';
export { QuorateClient } from './quorate-client.ts';
export { errorCodes, type Outcome, QuorateError, type QuorateErrorCode } from './quorate-error.ts';
export type { RangeOptions } from './keys/range-pages.ts';
export type { PageOptions, RangePage, ReadOptions, SortProperty } from './keys/read-options.ts';
export type { Access, Permission, Roles } from './administration/roles.ts';
export type { JobFunction, JobOptions, JobRun, ScheduledJob } from './jobs/scheduled-job.ts';
export type { SnapshotPart } from './administration/snapshot.ts';
export type { Transaction, TransactionResult } from './keys/transaction.ts';
export type { KeyVersion, VersionsOptions } from './keys/versions.ts';
export type { TxRangeOptions } from './transact/attempt.ts';
export type { TransactOptions } from './transact/transaction-run.ts';
export type { Tx, TxPutOptions } from './transact/tx.ts';
export type { PemSource, TlsOptions } from './transport/tls-connector.ts';
export type { TransportFailure } from './transport/transport-failure.ts';
export type { Users } from './administration/users.ts';
export { Watch, type WatchOptions } from './keys/watch/watch.ts';
export { type WatchBatch, WatchEvent } from './keys/watch/watch-event.ts';
export type { HeldLock, HolderOptions, LockedWork } from './coordination/locked-work.ts';
export type { LiveOptions } from './values/prefix-mirror.ts';
export type { Live, LiveState, LiveUpdate } from './values/live.ts';
export type { TxListOptions, TxValuePutOptions, TxValues } from './values/tx-values.ts';
export type { ValueEntry } from './values/value-entries.ts';
export type { JsonForm } from './values/json-form.ts';
export type { StandardSchema } from './values/schema.ts';
export type {
  UpdateOptions,
  ValueEvent,
  ValueListOptions,
  ValuePutOptions,
  Values,
  ValueWatch,
  ValueWatchOptions,
} from './values/values.ts';
export { grpcStatus } from '@quorate/grpc/client';
export { SendQueue } from '@quorate/grpc/send-queue';
export { readFittingPage } from '@quorate/protocol/pages';
/** @internal The published types leave the symbol out, so they must leave out this export too. */
export { ownershipCountsDowntime } from './client-options.ts';
export { systemClock } from './clock.ts';
export { findPrefixProblem } from './namespaces/prefix-end.ts';
export * from './options/option-names.ts';
export { withUnknownOutcome } from './quorate-error.ts';
export { attemptsPerTurn } from './transact/cluster-turn.ts';
export { formatEndpoint } from './transport/endpoint.ts';
