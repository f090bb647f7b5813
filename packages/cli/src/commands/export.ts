import { QuorateError } from '@quorate/client';
import type { Command } from 'commander';
import { nameOfSource } from '../byte-source.ts';
import { CliError, usageError } from '../cli-error.ts';
import { ClusterClock } from '../connection/cluster-clock.ts';
import { withConnection } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { exitCodeOf } from '../exit-code.ts';
import { checkEntries } from '../export/check-entries.ts';
import { openImportSource } from '../export/import-source.ts';
import { KeyExport } from '../export/key-export.ts';
import { type ImportCounts, KeyImport } from '../export/key-import.ts';
import { type NumberedEntry, parseExportedLines } from '../format/exported-lines.ts';
import { ProgressLine } from '../format/progress-line.ts';
import { counted } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { letHeapGrow } from '../serve/heap-tuning.ts';
import { limitYoungGeneration } from '../serve/young-generation.ts';
import { linesOf } from '../text/text-stream.ts';
import { undoHint, wantsUndoHint } from '../undo/undo-hint.ts';
import { type KeyRangeOptions, toKeyRange, withKeyRange } from './key-range.ts';

const exportDescription = `Prints keys as they are at one revision, in the format of the console: one line like {"key":"color","value":"blue"} for each. KEY alone is a prefix, and without it all keys are printed.

A key with a TTL also has "expiresAt", by the cluster's clock, and the "ttlSeconds" that it has left. If it gets a new TTL during the export, it is printed as it is then.

Keys of granted leases, such as locks and registrations, are printed with the end of their lease and "leased":true. etcd does not tell a TTL from a granted lease, so there all expiring keys have that mark.

History and users are left out. For a backup, use "snapshot save".`;

const importDescription = `Writes the keys of a file from "export" or the console. It checks the format of the whole file first, skips keys that already have their value and expiry, and deletes nothing. It never asks. If it has overwritten keys, it shows the undo command at a terminal.

A key with a TTL gets the time that is left until its "expiresAt", by the cluster's clock, and at most its "ttlSeconds". Keys that have expired are left out and counted. A line without an expiry makes its key permanent.

A key of a granted lease gets the rest of that lease as a TTL. If the key belongs to a live granted lease now, such as a lock that is held, it stays as it is.

The file may have any size. A pipe of more than 16 MiB needs room for a copy in TMPDIR.

It writes in several transactions. If it is interrupted, run it again. If a full store or a quota stops it, make room first.`;

type LeasedOption = { readonly includeLeased?: boolean };

/** `quorate export` */
export function addExport(program: Command, cli: Invocation): void {
  const command = program
    .command('export')
    .summary('export keys as JSON Lines')
    .description(exportDescription)
    .option('--include-leased', 'has no effect: the keys of granted leases are always printed');
  withConnection(withKeyRange(command)).action(
    async (key: string | undefined, end: string | undefined, options: RequestOptions & KeyRangeOptions) => {
      const isChosen = end !== undefined || options.prefix || options.fromKey || options.all;
      const implied = isChosen ? {} : { all: key === undefined, prefix: key !== undefined };
      const range = toKeyRange(key, end, { ...options, ...implied });
      keepHeapSmall(cli.context);
      const counts = await cli.request(options, async (client, call) => {
        const keys = new KeyExport(client, call);
        for await (const lines of keys.text(range)) await cli.write(lines);
        return keys.counts;
      });
      if (counts.leased > 0) {
        cli.context.stderr.write(
          `Included: ${counted(counts.leased, 'key')} of granted leases. Nobody renews an imported copy, so it expires.\n`,
        );
      }
      if (counts.unsettled > 0) {
        throw new CliError(
          `the export lacks ${counted(counts.unsettled, 'key')} whose TTL changed too often to be read`,
          { hint: 'It has all other keys. Run it again, or use "quorate snapshot save".' },
        );
      }
    },
  );
}

/** `quorate import` */
export function addImport(program: Command, cli: Invocation): void {
  const { context } = cli;
  const command = program
    .command('import')
    .summary('import keys from an export')
    .description(importDescription)
    .argument('[file]', 'the file; if it is - or missing, standard input is read')
    .option('--include-leased', 'also overwrite keys of live granted leases that have another value')
    .option('--yes', 'do not show the undo command')
    .option('--json', 'print JSON');
  withConnection(command).action(
    async (file: string | undefined, options: RequestOptions & LeasedOption & { readonly yes?: boolean }) => {
      if (file === undefined && context.stdin.isTTY === true) throw usageError('no file given');
      keepHeapSmall(context);
      await using source = await openImportSource(file ?? '-', context);
      using progress = new ProgressLine(context.stderr);
      const refuse = (problem: string): CliError => usageError(`${nameOfSource(file ?? '-')} ${problem}`);
      async function* read(verb: string, total = Infinity): AsyncGenerator<NumberedEntry, void> {
        for await (const entry of parseExportedLines(linesOf(source.chunks(), { refuse }))) {
          if (context.signal?.aborted === true) throw new CliError('the import was interrupted');
          progress.update(entry.line / total, `${verb} line ${entry.line}`);
          yield entry;
        }
        progress.clear();
      }
      const summary = await checkEntries(() => read('checking'));
      await cli.request(options, async (client, call) => {
        const keys = new KeyImport(client, call, new ClusterClock(client, call));
        const { counts } = keys;
        await keys
          .run(read('importing', summary.keys), summary, options.includeLeased === true)
          .catch((error: unknown) => {
            throw explainStop(error, keys, summary.keys);
          });
        const { change } = keys;
        const { created, overwritten, unchanged, expired, leased } = counts;
        const text = `${counted(created, 'key')} created, ${overwritten} overwritten, ${unchanged} unchanged\n`;
        await cli.print(options, { created, overwritten, unchanged, expired, leased }, text);
        for (const note of importNotes(counts)) context.stderr.write(`${note}\n`);
        if (overwritten > 0 && change !== null && wantsUndoHint(options, context))
          context.stderr.write(undoHint(change, options, context));
      });
    },
  );
}

/** On a large host, V8 would let garbage grow to several times what the command holds. A shell's heap stays as it is. */
function keepHeapSmall({ environment, signal }: Context): void {
  if (signal !== undefined) return;
  const memoryBytes = 512 * 1024 ** 2;
  limitYoungGeneration([...process.execArgv, environment['NODE_OPTIONS'] ?? ''], memoryBytes);
  letHeapGrow(memoryBytes);
}

/** Says how far the import has come, and how to go on. Before the first write, the error stays as it is. */
function explainStop(cause: unknown, { written, counts }: KeyImport, fileKeys: number): unknown {
  const isExpected = cause instanceof QuorateError || cause instanceof CliError;
  if (!isExpected || counts.created + counts.overwritten === 0) return cause;
  const atLeast = cause instanceof QuorateError && cause.outcome === 'unknown' ? 'At least ' : '';
  const wanted = fileKeys - counts.unchanged - counts.expired - counts.leased;
  const part = `${atLeast}${written} of ${counted(wanted, 'key')} were written.`;
  const hint = `${part} ${cause.hint ?? ''}`.trim();
  return new CliError(cause.message, {
    exitCode: cause instanceof CliError ? cause.exitCode : exitCodeOf(cause),
    hint: `${hint} To complete the import, run it again.`,
    cause,
  });
}

function importNotes({ expired, leased, otherEnd }: ImportCounts): readonly string[] {
  const notes = [
    expired > 0 &&
      `Left out: ${counted(expired, 'key')} whose time has passed, by the clock of this cluster.`,
    leased > 0 &&
      `Left out: ${counted(leased, 'key')} of granted leases that are alive here, with other values. Add --include-leased to overwrite them, which takes a lock from its owner.`,
    otherEnd > 0 &&
      `Another expiry than in the file: ${counted(otherEnd, 'key')} of granted leases that are alive here. To give such a key the file's expiry, delete it and import again.`,
  ];
  return notes.filter((note) => note !== false);
}
