export * from './bucket-contract.ts';
export * from './etcd-files.ts';
export * from './memory-bucket.ts';
