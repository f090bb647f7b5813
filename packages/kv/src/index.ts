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
export type { MemberAttributes } from './cluster/member-attributes.ts';
export * from './snapshot/snapshot-error.ts';
export {
  type Restoration,
  restoredContent,
  type SnapshotSummary,
  summarizeSnapshot,
} from './snapshot/snapshot-restoration.ts';
export type { RangePart } from './reads/range.ts';
export { type DigestRange, RecordDigest } from './checksums/record-digest.ts';
export { firstOf, readAtOnce, type DiskWait, type SlicedRead } from './sliced-read.ts';
export { batchedWritesOf } from './commands/batched-writes.ts';
export { sessionWritesOf } from './sessions/session-writes.ts';
export * from './store.ts';
export * from './store-error.ts';
export type { ApplyResult, StoreEntry } from './commands/store-entry.ts';
export type { StoreSizes } from './store-sizes.ts';
export type { StoreOptions } from './store-options.ts';
export type { StoreReads } from './store-reads.ts';
export type { StoreSnapshot } from './snapshot/store-snapshot.ts';
export {
  isReadOnlyTransaction,
  isSerializableTransaction,
  takesSpace,
  validateCommand,
} from './apply/validation.ts';
export type { WatchOptions } from './watch/watch-hub.ts';
export type { WatchNotice, WatchRefusal } from './watch/watch-notice.ts';
export type { WatchStream } from './watch/watch-stream.ts';
export { Watcher } from './watch/watcher.ts';
export * from './deprecated.ts';
