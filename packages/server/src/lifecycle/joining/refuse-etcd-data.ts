import { findEtcdFile } from '@quorate/backup/internal/files';
import { type FileSystem, StorageError } from '@quorate/storage';

/**
 * Rejects with `not-empty` if the directory has data of etcd. A member accepts etcd's flags, and would otherwise serve
 * an empty store to clients that expect etcd's data.
 */
export async function refuseEtcdData(fileSystem: FileSystem, dataDir: string): Promise<void> {
  if (!(await fileSystem.list(dataDir)).includes('member')) return;
  const database = await findEtcdFile(fileSystem, dataDir);
  const migrate = 'move a running cluster with "quorate migrate --from ENDPOINTS"';
  const advice =
    database === null
      ? `choose another data-dir, and ${migrate}`
      : `${migrate}, or stop etcd and run "quorate snapshot restore ${dataDir} --data-dir NEW" with the --name, --initial-cluster, --initial-cluster-token and --initial-advertise-peer-urls of this member. All members must restore the data of the same one. Then start with the new data-dir`;
  const message = `the directory ${dataDir} holds data of etcd (${database ?? 'member'}), on which Quorate cannot run. The data is unchanged: ${advice}`;
  throw new StorageError('not-empty', message, { file: dataDir });
}
