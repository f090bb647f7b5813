import { findEtcdFile } from '@quorate/backup/files';
import { advice, carryAdvice, setting } from '@quorate/text';
import { type FileSystem, StorageError } from '@quorate/storage';

/**
 * Rejects with `not-empty` if the directory has data of etcd. A member accepts etcd's flags, so it can easily be
 * started on etcd's data directory. Without this check it would serve an empty store to clients that expect etcd's
 * data.
 */
export async function refuseEtcdData(fileSystem: FileSystem, dataDir: string): Promise<void> {
  if (!(await fileSystem.list(dataDir)).includes('member')) return;
  const database = await findEtcdFile(fileSystem, dataDir);
  const migrate = 'move a running cluster with "quorate migrate --from ENDPOINTS"';
  const remedy =
    database === null
      ? advice`choose another ${setting('data-dir')}, and ${migrate}`
      : advice`${migrate}, or stop etcd and ${{ kind: 'restore-etcd-data', path: dataDir }}. All members must restore the data of the same one. Then start with the new ${setting('data-dir')}`;
  const message = advice`the directory ${dataDir} holds data of etcd (${database ?? 'member'}), on which Quorate cannot run. The data is unchanged: ${remedy}`;
  throw carryAdvice(new StorageError('not-empty', String(message), { file: dataDir }), message);
}
