import { type CallOptions, type KeyRange, type QuorateClient, QuorateError } from '@quorate/client';
import type { Command } from 'commander';
import { confirmOrFail, isInteractive } from '../confirm.ts';
import { withConnection } from '../connection/connection.ts';
import { entryToJson } from '../format/entry-json.ts';
import { printable } from '@quorate/protocol/printable';
import { counted } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { type KeyRangeOptions, toKeyRange, withKeyRange } from './key-range.ts';

type DelOptions = RequestOptions & KeyRangeOptions & { readonly prev?: boolean; readonly yes?: boolean };

/** `quorate del` */
export function addDel(program: Command, cli: Invocation): void {
  const command = program
    .command('del')
    .summary('delete keys')
    .description(
      'Deletes one key or a range of keys at once. A missing key is not an error. Two arguments are a range, not two keys: at a terminal, the command counts its keys and asks.',
    );
  withKeyRange(command)
    .option('--prev', 'also print the entries that were deleted')
    .option('--yes', 'do not ask for confirmation')
    .option('--json', 'print JSON');
  withConnection(command).action(
    async (key: string | undefined, end: string | undefined, options: DelOptions) => {
      const range = toKeyRange(key, end, options);
      const { deleted, previous, revision } = await cli.request(options, async (client, call) => {
        if (end !== undefined && options.yes !== true && isInteractive(cli.context)) {
          const count = await countIfAllowed(client, range, call);
          const meaning = `Two arguments are a range: from ${JSON.stringify(key)} up to, but without, ${JSON.stringify(end)}.`;
          if (count === 0) cli.context.stderr.write(`${meaning}\n`);
          else
            await confirmOrFail(
              cli.context,
              `${meaning} This deletes ${count === null ? 'all its keys' : counted(count, 'key')}.`,
            );
        }
        return client.deleteRange(range, { ...call, previous: options.prev ?? false });
      });
      const before = options.prev === true ? { previous: previous.map(entryToJson) } : {};
      const lines = previous.map((entry) => `${printable(entry.key)}\t${printable(entry.value)}\n`);
      const text = `${counted(deleted, 'key')} deleted\n${lines.join('')}`;
      await cli.print(options, { revision, deleted, ...before }, text);
    },
  );
}

/** Null for a user who may write the keys but not read them. */
async function countIfAllowed(
  client: QuorateClient,
  range: KeyRange,
  call: CallOptions,
): Promise<number | null> {
  try {
    return await client.count(range, call);
  } catch (error) {
    if (error instanceof QuorateError && error.code === 'permission-denied') return null;
    throw error;
  }
}
