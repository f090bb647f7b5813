// `@quorate/replica/internal`: for the other packages of Quorate. It can change in any release.
export { CleanupStack } from './cleanup-stack.ts';
export { LargestPrefixes } from './integrity/largest-prefixes.ts';
export { defaultVersionPolicy } from './options/version-policy.ts';
export { Rotation } from './reads/rotation.ts';
export {
  assertObjectName,
  type Bucket,
  BucketError,
  type BucketErrorCode,
  type CreateOutcome,
  compareNames,
  isObjectName,
  type ListedObject,
  type ListOptions,
  type ObjectContent,
} from './backup/bucket.ts';
export { BackupError, type BackupErrorCode, damagedObject } from './backup/backup-error.ts';
export { type Catalog, catalogOf, type Chain, readCatalog, type Span, spansOf } from './backup/catalog.ts';
export {
  type BackupObject,
  type ChainId,
  type ChainPoint,
  chainPrefix,
  clusterPrefix,
  type Mark,
  newChainName,
  objectName,
  parseObjectName,
  type SegmentObject,
  type SnapshotObject,
} from './backup/object-name.ts';
export type { Sealer } from './backup/sealer.ts';
export {
  decodeSegment,
  encodeSegment,
  linkAfter,
  readSegment,
  type Segment,
  toBackupEntry,
} from './backup/segment.ts';
export { defaultRetention, type RetentionPolicy } from './options/history-options.ts';
