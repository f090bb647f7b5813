import { type BucketOptionValues, bucketOptions } from '@quorate/server/bucket-options';
import { type Command, Option } from 'commander';

/** The options of every command that reads a continuous backup. Those that a member has, too, have its names and variables. */
export type BackupOptions = {
  readonly [Key in keyof BucketOptionValues | 'backupKeyFile' | 'configFile' | 'cluster' | 'chain']?: string;
};

export function withBackupOptions(command: Command): Command {
  command.option('--config-file <file>', 'the configuration file of a member');
  command.option('--backup-key-file <file>', 'the encryption key of the backup');
  for (const { name, type, summary, derivedDefault } of Object.values(bucketOptions)) {
    const text = `${summary.charAt(0).toLowerCase()}${summary.slice(1, -1)} (default: ${derivedDefault})`;
    const option = new Option(`--${name} <${type.placeholder.toLowerCase()}>`, text.replaceAll('`', ''));
    command.addOption(type.choices === undefined ? option : option.choices(type.choices));
  }
  return command
    .option('--cluster <id>', 'only this cluster, if the backup has several')
    .option('--chain <name>', 'only this history, if the backup has several');
}

/** The options of a command that reads one state. */
export type SourceOptions = BackupOptions & { readonly [Key in 'at' | 'revision' | 'index']?: string };

export function withSourceOptions(command: Command): Command {
  command
    .option('--at <time>', 'from a URL: the last state that was recorded at or before this time')
    .option('--revision <n>', 'from a URL: the state at this revision')
    .option(
      '--index <n>',
      'from a URL: the state after this log entry, as a restore prints it for other members',
    );
  return withBackupOptions(command);
}
