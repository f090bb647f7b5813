// The messages between members are in `@quorate/protocol/peer`, so that clients need not load their codecs.
export * from './generated/etcdserverpb/auth.ts';
export * from './generated/etcdserverpb/cluster.ts';
export * from './generated/etcdserverpb/header.ts';
export * from './generated/etcdserverpb/kv.ts';
export * from './generated/etcdserverpb/lease.ts';
export * from './generated/etcdserverpb/maintenance.ts';
export * from './generated/etcdserverpb/watch.ts';
export * from './generated/mvccpb/kv.ts';
export * from './generated/quorate/api/v1/expiring.ts';
export * from './generated/quorate/command/v1/command.ts';
export * from './generated/quorate/state/v1/auth.ts';
export * from './generated/quorate/state/v1/quota.ts';
export * from './generated/quorate/state/v1/session.ts';
export * from './generated/quorate/v1/browse.ts';
export * from './generated/quorate/v1/fast_writes.ts';
export * from './generated/quorate/v1/leases.ts';
export * from './generated/quorate/v1/leadership.ts';
export * from './generated/quorate/v1/operations.ts';
export * from './generated/quorate/v1/quotas.ts';
export * from './generated/quorate/v1/reports.ts';
export * from './generated/quorate/v1/sessions.ts';
export * from './generated/quorate/v1/versions.ts';
export * from './generated/v3electionpb/v3election.ts';
export * from './generated/v3lockpb/v3lock.ts';
export * as auth from './generated/authpb/auth.ts';
export * as diagnostics from './generated/quorate/diagnostics/v1/diagnostics.ts';
export * as health from './generated/grpc/health/v1/health.ts';
export { JoinedMessages } from './joined-messages.ts';
export * from './service.ts';
export { diagnosticsService } from './generated/quorate/diagnostics/v1/diagnostics.ts';
export { healthService } from './generated/grpc/health/v1/health.ts';
export { BinaryReader } from './wire/binary-reader.ts';
export { BinaryWriter } from './wire/binary-writer.ts';
export * from './wire/wire-error.ts';
export { type CommandEffects, type KeyWrite, needsOf, tellEffects } from './command-table.ts';
export { bcryptCostMax } from './bcrypt-cost.ts';
export { quotaDefaultBytes, requestDefaultMaxBytes } from './default-limits.ts';
export * from './quota-limits.ts';
export { sharedEntryMaxBytes } from './shared-entry.ts';
export { operationsOf } from './transaction-operations.ts';
export {
  ephemeralKeysVersion,
  ephemeralTtlMaxSeconds,
  isEphemeralLease,
  isGrantedLease,
} from './ephemeral-key.ts';
export { isOwnershipLease, ownershipLeaseId, skipOwnershipLeases } from './ownership-lease.ts';
export { holdMaxMs, holdMinMs, holdMsFor, runMsOf } from './turn-times.ts';
