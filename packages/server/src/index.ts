export {
  ApiError,
  type ApiMethod,
  etcdVersion,
  type IncomingCall,
  statusNumbers,
} from '@quorate/api';
export { type EtcdSummary, saveBackup } from '@quorate/backup/files';
export { type RestoredBackup, type RestoreOptions } from './lifecycle/backup/restore-backup.ts';
export { discardMemberData, ownerOf } from './lifecycle/joining/discard-member-data.ts';
export { createLogger } from './observability/logging/create-logger.ts';
export type { RunningServer } from './lifecycle/running-server.ts';
export { type StartOptions, startServer } from './server.ts';
export { describeBump, forceNewCluster, type LostQuorum } from './lifecycle/recovery/force-new-cluster.ts';
export { memoryLimitBytes } from './platform/memory-limit.ts';
export { ServerError } from './server-error.ts';
export type { Logger } from '@quorate/replica';
