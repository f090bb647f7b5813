import { stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { Command as WireCommand } from '@quorate/protocol';
import { inspectLog, type LogLine } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import type { Command } from 'commander';
import { withBackupOptions } from '../backup/backup-options.ts';
import { CliError, messageOf, usageError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { describeCommand } from '../format/describe-command.ts';
import { toBase64 } from '../format/entry-json.ts';
import { counted } from '../format/units.ts';
import type { Invocation, JsonOption } from '../invocation.ts';
import { styled, write, writeJson } from '../output.ts';
import { compareDirectories, type CompareOptions } from '../position/compare-sources.ts';
import { comparisonToJson, describeComparison, positionOf } from '../position/position.ts';
import { readDirectory } from '../position/read-directory.ts';

const description = `Prints the records of a member's write-ahead log, oldest first: one per line, with its file and offset.

DIR is the data directory of the member, or the log directory in it. The command changes nothing and works while the member runs. After a damaged record it continues with the next readable one. The exit code is 1 if the log is damaged.

To find the member with the newest data, use "quorate inspect position". The longest log need not be the newest.`;

const positionDescription = `Prints the position of each data directory, such as 000003.000000000071. Within one history, the highest position has the newest data, so you can compare the positions of several hosts. A position is the term and the index of the last entry of the log.

With several directories, or with --backup-url, the command names the newest. If they belong to different clusters, histories or branches of a history, it says that they cannot be compared, and the exit code is 1.

The command changes no data. It works while a member runs, but that member's position may still grow. See docs/operating/troubleshooting.md#the-majority-is-lost.`;

/** `quorate inspect` */
export function addInspect(program: Command, cli: Invocation): void {
  const { context } = cli;
  const inspect = program
    .command('inspect')
    .summary("look into a member's files")
    .description('Prints the content of files in a data directory.');
  inspect
    .command('wal')
    .summary('print the records of a write-ahead log')
    .description(description)
    .argument('<dir>', 'the data directory of a member')
    .option('--json', 'print one JSON object per line, with the data of entries in base64')
    .action(async (path: string, options: JsonOption) => {
      const directory = await findLog(path, context);
      await inspectWal(directory, options, context);
      if (options.json !== true && basename(directory) === 'log')
        await tellPosition(dirname(directory), context);
    });
  const position = inspect
    .command('position')
    .summary('find the data directory or backup with the newest data')
    .description(positionDescription)
    .argument('<dir...>', 'the data directories of members')
    .option('--backup-url <url>', 'also compare with this continuous backup');
  withBackupOptions(position)
    .option('--json', 'print JSON')
    .action(async (paths: string[], options: CompareOptions & JsonOption) =>
      inspectPosition(paths, options, cli),
    );
}

async function inspectPosition(
  paths: readonly string[],
  options: CompareOptions & JsonOption,
  cli: Invocation,
): Promise<void> {
  const comparison = await compareDirectories(paths, options, cli.context);
  await cli.print(options, comparisonToJson(comparison), describeComparison(comparison));
  if (comparison.conflicts.length > 0)
    throw new CliError('the positions cannot be compared', { isReported: true });
}

/** Uses standard error, because scripts take each line of the output for a record. The records are useful without it. */
async function tellPosition(path: string, { stderr }: Context): Promise<void> {
  const text = await readDirectory(path, path).then(
    (copy) => `position ${positionOf(copy)}: within one history, the highest has the newest data`,
    (error: unknown) => `the position is not known: ${messageOf(error)}`,
  );
  await write(stderr, `${text}\n`);
}

async function inspectWal(directory: string, options: JsonOption, { stdout }: Context): Promise<void> {
  let lines = 0;
  let damages = 0;
  for await (const line of inspectLog({ fileSystem: new NodeFileSystem(), directory })) {
    lines += 1;
    if (line.type === 'damage') damages += 1;
    if (options.json === true) await writeJson(stdout, toJson(line));
    else await write(stdout, `${toText(line, stdout)}\n`);
  }
  if (lines === 0) throw new CliError(`there is no write-ahead log in ${directory}`);
  if (damages > 0) throw new CliError(`the log is damaged in ${counted(damages, 'place')}`);
}

/** The log directory in a member's data directory, or the directory itself if it has none. */
async function findLog(path: string, context: Context): Promise<string> {
  const directory = resolve(context.directory, path);
  for (const candidate of [join(directory, 'log'), directory]) {
    const found = await stat(candidate).catch(() => null);
    if (found?.isDirectory() === true) return candidate;
  }
  throw usageError(`there is no directory ${path}`);
}

function toText(line: LogLine, stdout: Context['stdout']): string {
  const file = line.file.slice(line.file.lastIndexOf('/') + 1);
  const location = `${file}:${line.offset}`.padEnd(30);
  const label = line.type.padEnd(13);
  const type = line.type === 'damage' ? styled(stdout, 'red', label) : styled(stdout, 'cyan', label);
  const position = `${line.index ?? ''}`.padStart(8) + `${line.term ?? ''}`.padStart(6);
  return `${location} ${type}${position}  ${summaryOf(line)}`.trimEnd();
}

function summaryOf(line: LogLine): string {
  if (line.entry?.kind !== 'command') return line.summary;
  return describeCommand(decode(line.entry.data));
}

function toJson(line: LogLine): Record<string, unknown> {
  const { entry, summary: _, ...rest } = line;
  const data = entry?.kind === 'command' ? { data: toBase64(entry.data) } : {};
  return { ...rest, summary: summaryOf(line), ...data };
}

function decode(data: Uint8Array): WireCommand | null {
  try {
    return WireCommand.decode(data);
  } catch {
    // The record is intact, but its data is no command: `describeCommand` says so.
    return null;
  }
}
