import type { Command } from 'commander';
import { withConnection } from '../connection/connection.ts';
import type { Invocation, JsonOption, RequestOptions } from '../invocation.ts';
import type { RestoreOptions } from '../snapshot/restore-snapshot.ts';

const saveDescription = `Saves the data of one member to FILE, while the cluster keeps running.

The data comes from the first endpoint that answers. To choose a member, give only its endpoint. The command checks the data while it receives it. It creates FILE, or replaces an older one, only when the snapshot is complete and on disk.

The file is not a bbolt file. "etcdctl snapshot save" saves the same content, followed by a checksum of its own.`;

const statusDescription = `Checks a whole snapshot file, and prints its revision, its size and how many keys it has.

The file may come from "quorate snapshot save", from "etcdctl snapshot save" with a Quorate member, or from --backup-dir.`;

const restoreDescription = `Creates the data directory of a member of a new cluster, with the content of a snapshot.

Restore the same file for every member of the new cluster, with the same --initial-cluster, --initial-cluster-token and --bump-revision, but with a different --name. Then start each member with "quorate serve" and the same options. The new cluster has a new id. It refuses members of the old cluster, and members that were started without the snapshot.

Clients may remember revisions, for example to resume a watch. A revision must never stand for two different states. If the old cluster accepted writes after the snapshot, set --bump-revision to more than the number of those writes. Revisions then continue after them, and a watch that starts at an older revision fails because that revision is compacted.`;

// The modules behind these commands load the server, so they are imported only when a command runs.

/** `quorate snapshot` */
export function addSnapshot(program: Command, cli: Invocation): void {
  const snapshot = program
    .command('snapshot')
    .summary('back up and restore')
    .description('Saves, checks and restores backups.');
  const saving = snapshot
    .command('save')
    .summary('save the data of a member')
    .description(saveDescription)
    .argument('<file>', 'the file to write; replaced if it exists')
    .option('--json', 'print JSON');
  withConnection(saving).action(async (file: string, options: RequestOptions) => {
    const { saveSnapshot } = await import('../snapshot/save-snapshot.ts');
    await saveSnapshot(file, options, cli);
  });
  snapshot
    .command('status')
    .summary('check a snapshot file')
    .description(statusDescription)
    .argument('<file>', 'the snapshot file')
    .option('--json', 'print JSON')
    .action(async (file: string, options: JsonOption) => {
      const { printSnapshotStatus } = await import('../snapshot/snapshot-status.ts');
      await printSnapshotStatus(file, options, cli);
    });
  snapshot
    .command('restore')
    .summary('create a new cluster from a snapshot')
    .description(restoreDescription)
    .argument('<file>', 'the snapshot file')
    .option('--data-dir <dir>', 'the new data directory; must be empty if it exists (default: NAME.quorate)')
    .option('--name <name>', 'the name of the member', 'default')
    .option('--initial-cluster <list>', 'all members of the new cluster: n1=http://10.0.0.1:2380,...')
    .option('--initial-cluster-token <token>', 'a word that makes the ids of the new cluster unique')
    .option('--initial-advertise-peer-urls <url>', 'the URL at which other members reach this one')
    .option('--bump-revision <n>', 'raise the revision by this number, and compact all history')
    .option('--mark-compacted', 'has no effect: --bump-revision implies it (for compatibility with etcdutl)')
    .option('--json', 'print JSON')
    .action(async (file: string, options: RestoreOptions) => {
      const { restoreSnapshot } = await import('../snapshot/restore-snapshot.ts');
      await restoreSnapshot(file, options, cli);
    });
}
