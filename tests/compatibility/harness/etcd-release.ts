import { delimiter, join } from 'node:path';
import { buildGoProgram } from '../../../benchmarks/src/go-program.ts';
import { missingCommand } from '../../system/harness/command.ts';
import { exclusively } from '../../system/harness/exclusively.ts';

/** The programs of one release of etcd. */
export type EtcdRelease = { readonly etcd: string; readonly etcdctl: string; readonly etcdutl: string };

/** In 3.4, `etcdctl` also has the commands for files. */
export const debianEtcd: EtcdRelease = { etcd: 'etcd', etcdctl: 'etcdctl', etcdutl: 'etcdctl' };

/** A value for `skip` of tests that need `debianEtcd`. */
export const missingDebianEtcd: string | false =
  missingCommand('etcd', 'etcd-server') || missingCommand('etcdctl', 'etcd-client');

/** A value for `skip` of tests that need `buildEtcd`. */
export const missingBuiltEtcd: string | false = missingCommand('go', 'golang');

/** Builds the release that benchmarks/go/go.mod names. */
export async function buildEtcd(): Promise<EtcdRelease> {
  const module = join(import.meta.dirname, '../../../benchmarks/go');
  return exclusively('etcd', async () => ({
    etcd: await buildGoProgram('etcd', 'go.etcd.io/etcd/server/v3', module),
    etcdctl: await buildGoProgram('etcdctl', 'go.etcd.io/etcd/etcdctl/v3', module),
    etcdutl: await buildGoProgram('etcdutl', 'go.etcd.io/etcd/etcdutl/v3', module),
  }));
}

/** Further releases: QUORATE_TEST_ETCD lists, as the PATH does, folders that have all three programs. */
export const otherReleases: readonly EtcdRelease[] = (process.env['QUORATE_TEST_ETCD'] ?? '')
  .split(delimiter)
  .filter((folder) => folder !== '')
  .map((folder) => ({
    etcd: join(folder, 'etcd'),
    etcdctl: join(folder, 'etcdctl'),
    etcdutl: join(folder, 'etcdutl'),
  }));
