import { type Command, Option } from 'commander';
import { withSourceOptions } from '../backup/backup-options.ts';
import { withConnection } from '../connection/connection.ts';
import type { Invocation, JsonOption } from '../invocation.ts';
import type { ConvertOptions } from '../snapshot/convert-snapshot.ts';
import type { RestoreOptions } from '../snapshot/restore-snapshot.ts';
import type { SaveOptions } from '../snapshot/save-snapshot.ts';
import { bumpDescription, noWaitDescription } from '../snapshot/bump-option.ts';

const saveDescription = `Saves the data of one member to FILE, while the cluster keeps running.

The data comes from the first endpoint that answers. To choose a member, give only its endpoint. The command checks the data while it receives it. It creates FILE, or replaces an older one, only when the snapshot is complete and on disk.

With --format etcd, FILE is for "etcdutl snapshot restore" of etcd 3.5 or later. The command prints etcd's HashKV, and says what etcd cannot take, such as scrypt passwords. It fails if nobody could log in to administer etcd.`;

const convertDescription = `Writes a snapshot of Quorate in etcd's format, or one of etcd in Quorate's format. A moment of a continuous backup can be written in either, by default in Quorate's.

SOURCE is anything that "quorate snapshot status" reads. The command creates FILE, or replaces an older one, only when it is complete and on disk. It prints etcd's HashKV of the data, and says what it has left out, as "quorate snapshot save --format etcd" does.`;

const disableAuthDescription = "in etcd's format: turn authentication off, and keep the users and roles";

const statusDescription = `Checks a whole snapshot file, and prints its revision, its size and how many keys it has.

The file may come from "quorate snapshot save", from "etcdctl snapshot save", or from --backup-dir. It may also be a snapshot of etcd 3.4 to 3.7, or the data directory of one that has stopped cleanly: then the command prints etcd's HashKV.`;

const restoreDescription = `Creates the data directory of a member of a new cluster, with the content of a snapshot. That may be one of etcd 3.4 to 3.7, or the data directory of an etcd that has stopped cleanly.

The command reads the configuration as "quorate serve" does: --config-file, variables, and any of its flags after the file.

Restore one member, with the --initial-cluster of the whole cluster. Start it with "quorate serve" and the same options, and then the others, with empty data directories: they get the data from this one. With a cluster secret or --initial-cluster-state auto, they may start in any order. The new cluster has a new id, and refuses members with the data of the old one.

You can also restore the same file for every member, with the same --initial-cluster, --initial-cluster-token and --bump-revision, but with a different --name. Then no member has to fetch the data.

The restore raises the revision, so that the revisions and fencing tokens of lost writes are not reused: for a cluster of one member to a number that grows with the clock, and otherwise by 1,000,000,000. That compacts the history. If the old cluster took no write after the snapshot, as in a move, --bump-revision 0 keeps revisions and history. For etcd's data you must give the flag: 0 for a move, and 1000000000 otherwise.

A bump also revokes all granted leases of up to 300 seconds, and so removes ephemeral keys such as locks. Their owners may still be working, so the command ends only when the longest of those TTLs has passed.`;

function formatOption(description: string): Option {
  return new Option('--format <format>', description).choices(['quorate', 'etcd']);
}

// The modules behind these commands load the server, so they are imported only when a command runs.

/** `quorate snapshot` */
export function addSnapshot(program: Command, cli: Invocation): void {
  const snapshot = program
    .command('snapshot')
    .summary('back up and restore')
    .description('Saves, checks, restores and converts backups.');
  const saving = snapshot
    .command('save')
    .summary('save a snapshot of a member')
    .description(saveDescription)
    .argument('<file>', 'the file to write; replaced if it exists')
    .addOption(formatOption('the format of the file (default: quorate)'))
    .option('--disable-auth', disableAuthDescription)
    .option('--json', 'print JSON');
  withConnection(saving).action(async (file: string, options: SaveOptions) => {
    const { saveSnapshot } = await import('../snapshot/save-snapshot.ts');
    await saveSnapshot(file, options, cli);
  });
  const status = snapshot
    .command('status')
    .summary('check a snapshot file')
    .description(statusDescription)
    .argument('<file>', 'a snapshot, a folder of snapshots, or the URL of a continuous backup')
    .option('--json', 'print JSON');
  withSourceOptions(status).action(async (file: string, options: JsonOption) => {
    const { printSnapshotStatus } = await import('../snapshot/snapshot-status.ts');
    await printSnapshotStatus(file, options, cli);
  });
  const restore = snapshot
    .command('restore')
    .summary('create a new cluster from a snapshot')
    .description(restoreDescription)
    .argument('<file>', 'a snapshot, a folder of snapshots, or the URL of a continuous backup');
  declareRestore(restore, cli);
  addConvert(snapshot, cli);
}

/** Gives a command the options and the action of a restore. */
export function declareRestore(command: Command, cli: Invocation): void {
  command
    .option('--data-dir <dir>', 'the new data directory; must be empty if it exists (default: NAME.quorate)')
    .option('--name <name>', 'the name of the member (default: default)')
    .option('--initial-cluster <list>', 'all members of the new cluster: n1=http://10.0.0.1:2380,...')
    .option('--initial-cluster-token <token>', 'a word that makes the ids of the new cluster unique')
    .option('--initial-advertise-peer-urls <url>', 'the URL at which other members reach this one')
    .option('--bump-revision <n>', bumpDescription)
    .option('--no-wait', noWaitDescription)
    .option('--mark-compacted', 'has no effect: a bump implies it (for compatibility with etcdutl)')
    .option('--json', 'print JSON');
  // The server reads its other flags itself, and reports unknown ones.
  withSourceOptions(command)
    .allowUnknownOption()
    .allowExcessArguments()
    .action(async () => {
      const { restoreSnapshot } = await import('../snapshot/restore-snapshot.ts');
      await restoreSnapshot(command.args, command.opts<RestoreOptions>(), cli);
    });
}

function addConvert(snapshot: Command, cli: Invocation): void {
  const convert = snapshot
    .command('convert')
    .summary("convert a snapshot to or from etcd's format")
    .description(convertDescription)
    .argument('<source>', 'the snapshot to read')
    .argument('<file>', 'the file to write; replaced if it exists')
    .addOption(formatOption('the format of FILE (default: the one that SOURCE does not have)'))
    .option('--disable-auth', disableAuthDescription)
    .option('--json', 'print JSON');
  withSourceOptions(convert).action(async (source: string, file: string, options: ConvertOptions) => {
    const { convertSnapshot } = await import('../snapshot/convert-snapshot.ts');
    await convertSnapshot(source, file, options, cli);
  });
}
