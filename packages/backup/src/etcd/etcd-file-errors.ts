import { StorageError } from '@quorate/storage';

/** The error for a file of etcd that was cut or altered. */
export function damagedEtcdFile(file: string, found: string, cause?: unknown): StorageError {
  const message = `${file} is not a whole database of etcd: ${found}. Copy it again, or save a new one with "etcdctl snapshot save"`;
  return new StorageError('damaged', message, { file, reason: found, cause });
}

/** The error for a valid file of etcd with content that Quorate cannot take. */
export function unfitEtcdFile(file: string, found: string, advice: string): StorageError {
  const message = `${file} has data of etcd that Quorate cannot take: ${found}. ${advice}`;
  return new StorageError('newer-format', message, { file, reason: found });
}
