// `@quorate/backup/reader`: reads a continuous backup.
export * from './reader/backup-reader.ts';
export * from './reader/chain-reader.ts';
export * from './reader/choose-span.ts';
export * from './reader/moment-source.ts';
export * from './reader/replay.ts';
export * from './reader/scratch-store.ts';
export * from './reader/lineage.ts';
export * from './reader/plan-restore.ts';
export * from './reader/verify-backup.ts';
