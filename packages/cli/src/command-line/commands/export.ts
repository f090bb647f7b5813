import type { Command } from 'commander';
import { readSource } from '../byte-source.ts';
import { usageError } from '../cli-error.ts';
import { confirmOrFail, isInteractive } from '../confirm.ts';
import { withConnection } from '../connection/connection.ts';
import { parseExportedLines, toExportedLine } from '../format/exported-lines.ts';
import { counted } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { type KeyRangeOptions, toKeyRange, withKeyRange } from './key-range.ts';

const exportDescription = `Prints keys as they are at one revision, in the format of the console: one line like {"key":"color","value":"blue"} for each. KEY alone is a prefix, and without it all keys are printed.

Leases, history and users are left out. For a backup, use "snapshot save".`;

const importDescription = `Writes the keys of a file from "export" or the console, without leases. It checks the format of the whole file first, skips keys that already have their value, and deletes nothing. At a terminal it asks before it overwrites keys.

It writes in several transactions. If it is interrupted, run it again.`;

/** `quorate export` */
export function addExport(program: Command, cli: Invocation): void {
  const command = program
    .command('export')
    .summary('export keys as JSON Lines')
    .description(exportDescription);
  withConnection(withKeyRange(command)).action(
    async (key: string | undefined, end: string | undefined, options: RequestOptions & KeyRangeOptions) => {
      const isChosen = end !== undefined || options.prefix || options.fromKey || options.all;
      const implied = isChosen ? {} : { all: key === undefined, prefix: key !== undefined };
      const range = toKeyRange(key, end, { ...options, ...implied });
      let leased = 0;
      await cli.request(options, async (client, call) => {
        for await (const entry of client.range(range, call)) {
          if (entry.lease !== 0n) leased += 1;
          await cli.write(toExportedLine(entry));
        }
      });
      if (leased > 0)
        cli.context.stderr.write(`${counted(leased, 'key')} with a lease will not expire after an import\n`);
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
    .option('--yes', 'do not ask for confirmation')
    .option('--json', 'print JSON');
  withConnection(command).action(
    async (file: string | undefined, options: RequestOptions & { readonly yes?: boolean }) => {
      if (file === undefined && context.stdin.isTTY === true) throw usageError('no file given');
      const entries = parseExportedLines(await readSource(file ?? '-', context));
      await cli.request(options, async (client, call) => {
        const many = { ...call, chunked: true };
        const found = await client.getMany(
          entries.map(({ key }) => key),
          many,
        );
        const writes = entries.filter(
          ({ value }, index) => !found[index] || Buffer.compare(found[index].value, value) !== 0,
        );
        const created = found.filter((entry) => entry === null).length;
        const [overwritten, unchanged] = [writes.length - created, entries.length - writes.length];
        if (overwritten > 0 && options.yes !== true && file !== '-' && isInteractive(context))
          await confirmOrFail(context, `This overwrites ${counted(overwritten, 'key')}.`);
        await client.putMany(
          writes.map(({ key, value }) => [key, value]),
          many,
        );
        const text = `${counted(created, 'key')} created, ${overwritten} overwritten, ${unchanged} unchanged\n`;
        await cli.print(options, { created, overwritten, unchanged }, text);
      });
    },
  );
}
