import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { diskErrorCode } from '@quorate/storage';
import { BackupError } from '../format/backup-error.ts';
import { type BackupKey, parseBackupKey } from './backup-key.ts';

const fileMaxBytes = 16 * 1024;

const explanations: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist',
  EACCES: 'may not be read by this user',
  EISDIR: 'is a directory',
};

/** Reads the key of a backup from a file or a pipe. Rejects with a BackupError `key`, which quotes nothing of the content. */
export async function readBackupKey(path: string): Promise<BackupKey> {
  const content = await buffer(createReadStream(path, { end: fileMaxBytes })).catch((cause: unknown) => {
    const code = diskErrorCode(cause);
    if (code === null) throw cause;
    throw new BackupError('key', `the key file ${path} ${explanations[code] ?? `cannot be read: ${code}`}`, {
      cause,
    });
  });
  if (content.length > fileMaxBytes)
    throw new BackupError('key', `the key file ${path} is too large for a key`);
  return parseBackupKey(content, path);
}
