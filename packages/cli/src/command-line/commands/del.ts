import type { Command } from 'commander';
import { withConnection } from '../connection/connection.ts';
import { entryToJson } from '../format/entry-json.ts';
import { printable } from '@quorate/protocol/printable';
import { counted } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { type KeyRangeOptions, toKeyRange, withKeyRange } from './key-range.ts';

type DelOptions = RequestOptions & KeyRangeOptions & { readonly prev?: boolean };

/** `quorate del` */
export function addDel(program: Command, cli: Invocation): void {
  const command = program
    .command('del')
    .summary('delete keys')
    .description('Deletes one key or several keys at once. It is no error if a key does not exist.');
  withKeyRange(command)
    .option('--prev', 'also print the entries that were deleted')
    .option('--json', 'print JSON');
  withConnection(command).action(
    async (key: string | undefined, end: string | undefined, options: DelOptions) => {
      const range = toKeyRange(key, end, options);
      const { deleted, previous, revision } = await cli.request(options, (client, call) =>
        client.deleteRange(range, { ...call, previous: options.prev ?? false }),
      );
      const before = options.prev === true ? { previous: previous.map(entryToJson) } : {};
      const lines = previous.map((entry) => `${printable(entry.key)}\t${printable(entry.value)}\n`);
      const text = `${counted(deleted, 'key')} deleted\n${lines.join('')}`;
      await cli.print(options, { revision, deleted, ...before }, text);
    },
  );
}
