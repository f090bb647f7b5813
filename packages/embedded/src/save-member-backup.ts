import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { saveBackup } from '@quorate/backup/backup-file';
import { describeArgument, type QuorateClient } from '@quorate/client';
import { isInside, type ServerConfiguration } from '@quorate/server/configuration';
import { ConfigurationError, ServerError } from '@quorate/server/errors';
import { StorageError } from '@quorate/storage';
import { StoreOwner } from '@quorate/storage/owner';
import { NodeFileSystem } from '@quorate/storage/node';

/** Does the work of `EmbeddedMember.saveBackup`. */
export async function saveMemberBackup(
  client: QuorateClient,
  file: string,
  { dataDir, backupDir }: ServerConfiguration,
): Promise<void> {
  if (typeof file !== 'string' || !existsSync(dirname(file))) {
    const got = typeof file === 'string' ? file : describeArgument(file);
    const message = `saveBackup needs the path of a file in a directory that exists, got ${got}`;
    throw new ConfigurationError([{ source: null, message }]);
  }
  if (isInside(file, dataDir)) {
    const message = `saveBackup cannot write ${file} inside dataDir, because the backup would be lost with it; give a path outside ${dataDir}, best on another disk`;
    throw new ConfigurationError([{ source: null, message }]);
  }
  try {
    const isInBackupDir = backupDir !== null && resolve(backupDir) === resolve(dirname(file));
    const owner = isInBackupDir ? StoreOwner.of(dataDir) : StoreOwner.ofFile(dataDir, file);
    await saveBackup(new NodeFileSystem(owner), file, snapshotOf(client));
  } catch (error) {
    throw error instanceof StorageError ? new ServerError(error.code, error.message, error) : error;
  }
}

async function* snapshotOf(client: QuorateClient): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const { bytes } of client.snapshot()) yield bytes;
}
