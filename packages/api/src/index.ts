// Exports for the server and the simulator. They carry no stability promise for other programs.
export { Api, type ApiOptions } from './api.ts';
export { type AuditEvent, auditLine } from './audit/audit-event.ts';
export { subjectOf } from './audit/audited-subject.ts';
export { LoginAttempts } from './auth/login-attempts.ts';
export type { Bcrypt, BcryptTask } from './auth/bcrypt.ts';
export { type Credentials, PasswordHashes } from './auth/password-hash.ts';
export { RecentEntries } from './recent-entries.ts';
export { SimpleTokens, type TokenKeys } from './auth/simple-tokens.ts';
export { knownTokensMax, type TokenClaims, tokenMaxLength, type Tokens } from './auth/token-issuer.ts';
export { callTimes, type IncomingCall } from './calls/call-context.ts';
export { type Connection, FairPool } from './calls/fair-pool.ts';
export { shareWarning } from './calls/share-warning.ts';
export { Reservation } from './calls/reservation.ts';
export { ProposalOrder, type WriteTurn } from './calls/proposal-order.ts';
export { StreamContext } from './calls/stream-context.ts';
export { Publication } from './cluster/publication.ts';
export { listQueues } from './concurrency/queue-list.ts';
export {
  type AuditedCalls,
  declarations,
  gatewayRoutes,
  isAudited,
  methodDescriptions,
} from './declarations.ts';
export { ApiError, type StatusName } from './errors/api-error.ts';
export { AuthenticationError } from './errors/authentication-error.ts';
export {
  authErrors,
  authFailure,
  replicaErrors,
  noRoomForAnswer,
  replicaFailure,
  storeErrors,
  streamErrors,
  toApiError,
  withUnknownOutcome,
} from './errors/error-table.ts';
export { httpStatuses } from './errors/http-statuses.ts';
export { statusNumbers } from './errors/status-numbers.ts';
export { etcdVersion } from './etcd-version.ts';
export { startSimulatedApi } from './simulated-api.ts';
export { alarmName } from './maintenance/alarm-name.ts';
export { staleMessages } from './stale-messages.ts';
export { type BackedUpMember, openBackup } from './maintenance/backup-stream.ts';
export type { Member } from './member.ts';
export type { ApiMethod } from './method.ts';
export {
  CallStatistics,
  handlingBuckets,
  type MethodCount,
  methodKind,
  methodLabels,
  requestBuckets,
  runningOf,
  writingTypes,
} from './metrics/call-statistics.ts';
export { HealthCounts } from './metrics/health-counts.ts';
export { doublings, fineDurationBounds, Histogram } from './metrics/histogram.ts';
export { AccessControl } from './pipeline/access-control.ts';
export { ReadyGate } from './pipeline/ready-gate.ts';
export { awaitServedVersion } from './pipeline/served-version.ts';
export { isPathOfKeys } from './plain/path-aliases.ts';
export type { PlainAnswer, PlainMessage } from './plain/plain-message.ts';
export { failureAnswer } from './plain/plain-failure.ts';
export { endsWithEmptyLine, passingFailureAnswer } from './plain/change-events.ts';
export type { PlainRoutes } from './plain/plain-routes.ts';
export type { Certificate } from './clients/client-traffic.ts';
export { clientName, clientText } from './clients/client-text.ts';
export { type ConnectFailureKind, ConnectFailures } from './clients/connect-failures.ts';
export { ConnectedClients } from './clients/connected-clients.ts';
export { ClusterReports } from './reports/cluster-reports.ts';
export { hungDiskProblem } from './reports/hung-disk.ts';
export type { RequestSummary } from './slow/recent-requests.ts';
export type { WatchFormat } from './calls/watch-format.ts';
export { WatchPiece } from './watch/watch-piece.ts';
export { SlowRequests } from './slow/slow-requests.ts';
export { Inbox } from './inbox.ts';
