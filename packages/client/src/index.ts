export type { Alarm, AlarmName } from './alarm.ts';
export type { Authentication } from './authentication.ts';
export type { Bytes } from './bytes.ts';
export type { CallOptions } from './caller.ts';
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
} from './connection.ts';
export type { Clock, Random } from './clock.ts';
export type { AddedMember, ClusterMember, Health, MemberStatus } from './cluster.ts';
export type { ClusterVersion, MemberVersion } from './cluster-version.ts';
export {
  compare,
  type CompareOperands,
  type CompareOperator,
  type CompareProperty,
  type Comparison,
  exists,
  missing,
} from './compare.ts';
export type { MemberDiagnosis, PeerDiagnosis } from './diagnosis.ts';
export { parseEndpoint, parseEndpoints, type Endpoint } from './endpoint.ts';
export type { KeyRange } from './key-range.ts';
export type { JobRules } from './job-definition.ts';
export type { RunRecord, RunState } from './job-records.ts';
export type { Jobs, JobStatus } from './jobs.ts';
export { KeyValue } from './key-value.ts';
export type { UserOptions } from './login.ts';
export type { Leader, Leadership } from './election.ts';
export type { Lease, LeaseOptions, LeaseStatus } from './lease.ts';
export type { Lock } from './lock.ts';
export { type ManyOptions, type PutManyOptions, transactionOperationsMax } from './many.ts';
export {
  type DeleteOptions,
  type DeleteResult,
  type ExpiringPutOptions,
  type Operation,
  operation,
  type OperationResult,
  type PutOptions,
  type TransactionParts,
} from './operation.ts';
export type { PutResult } from './put-result.ts';
export type { OperationConnection } from './operation-stream.ts';
export { Operations } from './operations.ts';
export type { LockOptions, WaitOptions } from './ownership.ts';
export { QuorateClient } from './quorate-client.ts';
export { errorCodes, type Outcome, QuorateError, type QuorateErrorCode } from './quorate-error.ts';
export type { RangeOptions } from './range-pages.ts';
export type { PageOptions, RangePage, ReadOptions, SortProperty } from './read-options.ts';
export type { Access, Permission, Roles } from './roles.ts';
export type { JobFunction, JobOptions, JobRun, ScheduledJob } from './scheduled-job.ts';
export type { SnapshotPart } from './snapshot.ts';
export type { Transaction, TransactionResult } from './transaction.ts';
export type { TlsOptions } from './tls-connector.ts';
export type { TransportFailure } from './transport-failure.ts';
export type { Users } from './users.ts';
export { Watch, type WatchOptions } from './watch.ts';
export { type WatchBatch, WatchEvent } from './watch-event.ts';
