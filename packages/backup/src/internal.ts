// `@quorate/backup/internal`: the formats, without any module of Node.js. It can change in any release.
export * from './format/backup-error.ts';
export * from './format/bucket.ts';
export * from './format/catalog.ts';
export * from './format/bootstrap-record.ts';
export * from './format/timeline-record.ts';
export * from './format/object-name.ts';
export * from './format/restore-record.ts';
export * from './format/sealer.ts';
export * from './format/segment.ts';
