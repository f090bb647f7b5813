import { type Command, Option } from 'commander';
import { withBackupOptions } from '../backup/backup-options.ts';
import { refuseEmpty, usageError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import type { Invocation } from '../invocation.ts';
import type { UndoOptions } from '../undo/undo-options.ts';
import { toBytes, withEscapes } from './key-range.ts';

const description = `Reverts the keys under a prefix to an earlier time or revision, in the running cluster. It reads the cluster's own history, or the backup if that is compacted.

It shows the difference and asks first. The changes are new revisions, which watchers see. If a key that it would write has changed since the preview, it names the key and fails. Keys with a TTL come back with their original expiry. Keys that would have expired, and others whose lease has ended, come back only with --ttl or --make-permanent. If it cannot tell whether a key would have expired, it leaves the key out and exits with 1.

Without --include-leased, it changes no key that a granted lease holds now, and brings back no ephemeral key. That is a key on a granted lease of at most 300 seconds, such as a lock.

An undo that fits into one transaction is atomic. A larger one takes several, and keeps the old values in --state-dir until it finishes. If it is interrupted, run it again: it skips keys that others have changed meanwhile. It prints the revision that undoes the undo.`;

/** `quorate undo` */
export function addUndo(program: Command, cli: Invocation): void {
  const command = program
    .command('undo')
    .summary('revert keys to an earlier time or revision')
    .description(description)
    .option('--prefix <prefix>', 'every key that starts with this')
    .addOption(new Option('--all', 'every key').conflicts('prefix'))
    .requiredOption('--to <time|revision>', '"10m ago", "2026-12-26 14:05", or a revision number')
    .option('--dry-run', 'only show the difference')
    .option('--yes', 'do not ask for confirmation')
    .option('--limit <n>', 'show this many keys of each kind of change (default: 20)')
    .addOption(
      new Option(
        '--ttl <duration>',
        'restore keys whose lease has ended, with this TTL: 60s or 1h',
      ).conflicts('makePermanent'),
    )
    .option('--make-permanent', 'restore keys whose lease has ended, without a lease')
    .option('--include-leased', 'also change keys that a granted lease holds, and bring back ephemeral keys')
    .option('--skip-changed', 'skip keys that have changed since the preview, and write the others')
    .option('--include-jobs', 'also revert scheduled jobs, which may repeat finished runs')
    .option(
      '--state-dir <dir>',
      'where an unfinished undo is kept (default: quorate-undo in $XDG_STATE_HOME or ~/.local/state)',
    )
    .addOption(
      new Option('--discard', 'abandon the unfinished undo to this revision').conflicts(['dryRun', 'json']),
    )
    .option('--json', 'print JSON');
  withEscapes(command)
    .optionsGroup('Backup:')
    .addOption(
      new Option(
        '--snapshot <path>',
        'read the revision from a snapshot, the newest in a folder, or data of etcd',
      ).conflicts(['backupUrl', 'chain']),
    )
    .option('--backup-url <url>', 'the backup to read compacted history from (default: $QUORATE_BACKUP_URL)');
  withBackupOptions(command);
  withConnection(command).action(async (options: UndoOptions) => {
    refuseEmpty('--snapshot', options.snapshot, 'Give a snapshot or a folder of snapshots, or leave it out.');
    const { runUndo } = await import('../undo/run-undo.ts');
    await runUndo(prefixOf(options), options, cli);
  });
}

/** Empty for `--all`. */
function prefixOf(options: UndoOptions): Uint8Array {
  if (options.all === true) return new Uint8Array();
  // An empty prefix often comes from an unset variable in a script: it must not select every key.
  if (options.prefix === undefined || options.prefix === '') {
    const problem = options.prefix === undefined ? 'no prefix given' : 'the prefix is empty';
    throw usageError(problem, 'Give --prefix PREFIX, or --all for every key.');
  }
  return Buffer.from(toBytes(options.prefix, options));
}
