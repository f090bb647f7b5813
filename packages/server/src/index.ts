export {
  ApiError,
  type ApiMethod,
  etcdVersion,
  type IncomingCall,
  statusNumbers,
} from '@quorate/api/internal';
export { openBackupFile, saveBackup, type SavedBackup } from './backup/backup-file.ts';
export { type RestoredBackup, restoreBackup, type RestoreOptions } from './backup/restore-backup.ts';
export { discardMemberData, ownerOf } from './joining/discard-member-data.ts';
export { createLogger, type LogStream } from './logging/create-logger.ts';
export type { RunningServer } from './running-server.ts';
export { type StartOptions, startServer } from './server.ts';
export { forceNewCluster, type ForcedCluster, type LostQuorum } from './recovery/force-new-cluster.ts';
export { ServerError, type ServerErrorCode } from './server-error.ts';
export type { Logger } from '@quorate/replica';
export * from './deprecated.ts';
