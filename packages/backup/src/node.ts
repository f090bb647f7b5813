// `@quorate/backup/node`: real buckets and encryption.
export * from './node/disk-scratch.ts';
export * from './node/joined-key.ts';
export * from './node/key-file.ts';
export * from './node/open-bucket.ts';
export * from './node/open-reader.ts';
export * from './node/sealer.ts';
