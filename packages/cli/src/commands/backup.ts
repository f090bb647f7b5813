import type { Command } from 'commander';
import type { ReadOptions } from '../backup/backup-commands.ts';
import { withBackupOptions } from '../backup/backup-options.ts';
import type { Invocation } from '../invocation.ts';
import { declareRestore } from './snapshot.ts';

const listDescription = `Lists what a continuous backup can restore: any point in time between FROM and TO on each line.

A chain is an unbroken part of one history of a cluster. The cluster begins a new one when it cannot continue the last. HISTORY is the random id that each bootstrap, restore and forced recovery gets, or "-" below cluster version 5. An idle cluster uploads nothing, so TO is about the time of its last write. The command reads only the names of the objects, and needs no key.`;

const restoreDescription = `Creates the data directory of a member of a new cluster, with the keys, leases, users and revisions from a point in time. Without --at, --revision or --index it restores the newest state. It prints the point that it chose.

TIME is for example "2026-12-26 14:05", "2026-12-26T13:05:30Z", "14:05 Europe/Berlin", "yesterday 14:05" or "10m ago". Without a zone it is this host's local time. It is compared with the clock of the member that led at that time.

The command reads the configuration as "quorate serve" does: --config-file, variables, and any of its flags after the URL.

Restore one member, with the --initial-cluster of the whole cluster. Start it with "quorate serve", and then the others, with empty data directories: they get the data from this one. The new cluster has a new id. "quorate snapshot restore --help" explains the revision bump, and how to restore every member instead. For that, this command prints the options that select exactly this point.

The state is built in the data directory, which needs room for twice the store. No temporary directory is used. If a needed object is missing or damaged, the command writes nothing, and says what can still be restored.`;

const verifyDescription = `Reads every object of a continuous backup, and restores each chain in the temporary directory (TMPDIR), from its oldest snapshot to its end.

At each later snapshot it compares the SHA-256 of the restored state with that of the snapshot. At the end of each segment it compares the revision with the one that the cluster recorded. It exits with 1 if an object is damaged, a chain has a gap, or something differs.`;

/** `quorate backup` */
export function addBackup(program: Command, cli: Invocation): void {
  const backup = program
    .command('backup')
    .summary('list, restore and verify a continuous backup')
    .description(
      'Reads what a cluster has written to its --backup-url. No member needs to run. To save a single file, use "quorate snapshot save FILE".',
    );
  const declare = (name: string, summary: string, description: string): Command =>
    backup
      .command(name)
      .summary(summary)
      .description(description)
      .argument('<url>', 'the --backup-url of the cluster: file:///FOLDER or s3://BUCKET/PREFIX');
  // The commands load the server, so they are imported only when one runs.
  const load = () => import('../backup/backup-commands.ts');
  withBackupOptions(declare('list', 'show what can be restored', listDescription))
    .option('--json', 'print JSON')
    .action(async (url: string, options: ReadOptions) => (await load()).listBackup(url, options, cli));
  declareRestore(declare('restore', 'restore a point in time as a new cluster', restoreDescription), cli);
  withBackupOptions(declare('verify', 'test a restore and compare hashes', verifyDescription))
    .option('--json', 'print JSON')
    .action(async (url: string, options: ReadOptions) => (await load()).verifyBackup(url, options, cli));
}
