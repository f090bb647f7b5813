export {
  ApiError,
  type ApiMethod,
  etcdVersion,
  type IncomingCall,
  statusNumbers,
} from '@quorate/api/internal';
export { openBackupFile, saveBackup, type SavedBackup } from '@quorate/backup/internal/files';
export type { EtcdSummary } from '@quorate/backup/internal/files';
export { convertEtcdFile, findEtcdFile, summarizeEtcdFile } from '@quorate/backup/internal/files';
export {
  type RestoredBackup,
  restoreBackup,
  type RestoreOptions,
} from './lifecycle/backup/restore-backup.ts';
export { discardMemberData, ownerOf } from './lifecycle/joining/discard-member-data.ts';
export { createLogger, type LogStream } from './observability/logging/create-logger.ts';
export type { RunningServer } from './lifecycle/running-server.ts';
export { type StartOptions, startServer } from './server.ts';
export {
  forceNewCluster,
  type ForcedCluster,
  type LostQuorum,
} from './lifecycle/recovery/force-new-cluster.ts';
export { ServerError, type ServerErrorCode } from './server-error.ts';
export type { Logger } from '@quorate/replica';
export * from './deprecated.ts';
