import { type FileSystem, StorageError } from '@quorate/storage';

/**
 * Rejects with `not-empty` if the directory has data of etcd. A member accepts etcd's flags, and would otherwise serve
 * an empty store to clients that expect etcd's data.
 */
export async function refuseEtcdData(fileSystem: FileSystem, dataDir: string): Promise<void> {
  if (!(await fileSystem.list(dataDir)).includes('member')) return;
  throw new StorageError(
    'not-empty',
    `the directory ${dataDir} holds data of etcd (member), which Quorate cannot read: choose another data-dir, and copy the keys with "etcdctl make-mirror"`,
    { file: dataDir },
  );
}
