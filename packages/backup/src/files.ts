// `@quorate/backup/files`: snapshot files of Quorate and of etcd.
export type { EtcdSummary } from './etcd/etcd-import.ts';
export * from './snapshot-file/backup-file.ts';
export * from './snapshot-file/etcd-backup.ts';
export * from './snapshot-file/file-head.ts';
export * from './etcd/limit-warnings.ts';
