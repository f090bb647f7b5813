// `@quorate/backup/internal/node`: real buckets and encryption. It can change in any release.
export * from './node/disk-scratch.ts';
export * from './node/key-file.ts';
export * from './node/open-bucket.ts';
export * from './node/open-reader.ts';
export * from './node/sealer.ts';
