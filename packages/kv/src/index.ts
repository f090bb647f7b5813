export type { CheckpointOptions } from './index-checkpoint/index-checkpointer.ts';
export { thisMember } from './commands/this-member.ts';
export type { Rights } from './auth/rights.ts';
export type { Permissions, User } from './auth/user.ts';
export * from './commands/command.ts';
export type { AnswerReceiver } from './apply/command-answer.ts';
export * from './engine/engine.ts';
export * from './engine/engine-error.ts';
export { type IndexFile, MemoryIndexFile } from './engine/index-file.ts';
export * from './engine/memory-engine.ts';
export { type Key, type KeyRange, toBytes, toKey, toKeyRange } from './key-range.ts';
export { isUnbounded } from './reads/range-request.ts';
export type { Lease } from './leases/lease-table.ts';
export * from './snapshot/snapshot-error.ts';
export type { Revocation } from './snapshot/ephemeral-leases.ts';
export {
  type Restoration,
  restoredContent,
  revisionOfSnapshot,
  revocationOfSnapshot,
  type SnapshotSummary,
  summarizeSnapshot,
} from './snapshot/snapshot-restoration.ts';
export { type DigestRange, RecordDigest } from './checksums/record-digest.ts';
export { firstOf, readAtOnce, type DiskWait, type SlicedRead } from './sliced-read.ts';
export { batchedWritesOf } from './commands/batched-writes.ts';
export { sessionWritesOf } from './sessions/session-writes.ts';
export * from './store.ts';
export * from './store-error.ts';
export type { ApplyResult, StoreEntry } from './commands/store-entry.ts';
export type { StoreReads } from './store-reads.ts';
export type { StoreSnapshot } from './snapshot/store-snapshot.ts';
export {
  isReadOnlyTransaction,
  isSerializableTransaction,
  takesSpace,
  validateCommand,
} from './apply/validation.ts';
export type { WatchOptions } from './watch/watch-hub.ts';
export type { WatchRefusal } from './watch/watch-notice.ts';
export type { WatchStream } from './watch/watch-stream.ts';
export { Watcher } from './watch/watcher.ts';
export { AuthTable, type StoreAuth } from './auth/auth-table.ts';
export { KeyTable, noRow } from './index/key-table.ts';
export { LeaseTable, leaseTtlMaxSeconds } from './leases/lease-table.ts';
export { wallClockLeasesVersion } from './commands/wall-time-commands.ts';
export { type EmptiedLease } from './leases/emptied-leases.ts';
export { needsWallTime } from './commands/lease-wall-times.ts';
export { encodeHeader } from './mvcc/record.ts';
export { endChunk, metadataChunks, recordChunks, startChunk } from './snapshot/snapshot-encoder.ts';
export { encodeState, firstFormatVersion } from './store-state.ts';
export { bcryptCostOf, bcryptVersion } from './commands/bcrypt-format.ts';
export {
  clusterVersionMax,
  firstRaisedVersion,
  historyIdVersion,
  versionOfCommand,
  versionOfKind,
} from './commands/cluster-version.ts';
export { validateRange } from './apply/validation.ts';
export type { Page, PageBounds } from './reads/page.ts';
export { pageOf } from './store-reads.ts';
export type { HistoryMeter } from './compaction/history-meter.ts';
export { decodeHeader } from './mvcc/record.ts';
export { SnapshotDecoder } from './snapshot/snapshot-decoder.ts';
export { decodeState } from './store-state.ts';
export { extensionOperationsOf } from './commands/extension-operations.ts';
export { marksMax } from './time/time-mark-list.ts';
export { historyStartIn } from './commands/history-start.ts';
export { readSnapshotHead } from './snapshot/snapshot-head.ts';
export { type SessionWrites, sessionWritesIn } from './sessions/predecessors.ts';
export { refusalsOfOneCopy } from './sessions/session-table.ts';
export { ChangeSpan } from './watch/change-span.ts';
export type { EventsNotice, NoticeQueue, QueuedNotice } from './watch/notice-queue.ts';
export { type EventsFormat, SharedEvents } from './watch/shared-events.ts';
export { queueOf } from './watch/watch-stream.ts';
export { givesTtl } from './commands/wall-time-commands.ts';
export {
  type ClusterTablesOwner,
  hasStaleReport,
  lineageOf,
  logClockOf,
  standingStaleReports,
} from './cluster/cluster-tables-of.ts';
export { extendLineage } from './cluster/term-table.ts';
export { termStartIn } from './commands/command.ts';
export { timestampIn, timestampsVersion, withTimestamp } from './commands/timestamp.ts';
export { copyDirectoryName, removeUnfinishedCopy } from './engine/defragmenter.ts';
export { EngineCopy } from './engine/engine-copy.ts';
export { fileSystemError, syncDirectory, syncFile } from './engine/engine-directory.ts';
export { appliedIndexIn } from './store-state.ts';
export { isPlainList } from './reads/range.ts';
export type { StoreQuotas } from './mvcc/quota-table.ts';
