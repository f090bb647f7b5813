import { type CallOptions, type KeyRange, type QuorateClient, QuorateError } from '@quorate/client';
import type { Command } from 'commander';
import { withConnection } from '../connection/connection.ts';
import { entryToJson } from '../format/entry-json.ts';
import { printable } from '@quorate/text/printable';
import { counted } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { type Change, undoHint, wantsUndoHint } from '../undo/undo-hint.ts';
import { type KeyRangeOptions, toBoundedRange, toBytes, withKeyRange } from './key-range.ts';

type DelOptions = RequestOptions & KeyRangeOptions & { readonly prev?: boolean; readonly yes?: boolean };

/** The most keys of a deleted range that are shown at a terminal. */
const shownKeysMax = 10;

/** `quorate del` */
export function addDel(program: Command, cli: Invocation): void {
  const command = program
    .command('del')
    .summary('delete keys')
    .description(
      'Deletes one key or a range of keys at once. A missing key is not an error. Two arguments are a range, not two keys: at a terminal, the command then shows what it has deleted, and the undo command that brings it back. It never asks.',
    );
  withKeyRange(command)
    .option('--prev', 'also print the entries that were deleted')
    .option('--yes', 'do not show the deleted range and its undo command')
    .option('--json', 'print JSON');
  withConnection(command).action(
    async (key: string | undefined, end: string | undefined, options: DelOptions) => {
      const range = toBoundedRange(key, end, options);
      await cli.request(options, async (client, call) => {
        const { deleted, previous, revision } = await client.deleteRange(range, {
          ...call,
          previous: options.prev ?? false,
        });
        const before = options.prev === true ? { previous: previous.map(entryToJson) } : {};
        const lines = previous.map((entry) => `${printable(entry.key)}\t${printable(entry.value)}\n`);
        const text = `${counted(deleted, 'key')} deleted\n${lines.join('')}`;
        await cli.print(options, { revision, deleted, ...before }, text);
        const { context } = cli;
        if (key === undefined || end === undefined || !wantsUndoHint(options, context)) return;
        const [first, last] = [Buffer.from(toBytes(key, options)), Buffer.from(toBytes(end, options))];
        context.stderr.write(
          `Two arguments are a range: from "${printable(first)}" up to, but without, "${printable(last)}".\n`,
        );
        if (deleted === 0) return;
        const change = { first, last, revision: revision - 1 };
        const found = await readDeleted(client, range, { ...call, revision: change.revision }, deleted);
        context.stderr.write(found.text + undoHint({ ...change, ...found.bounds }, options, context));
      });
    },
  );
}

/** Lists deleted keys from the history. Their first and last one have a longer common prefix than the ends of the range. */
async function readDeleted(
  client: QuorateClient,
  range: KeyRange,
  past: CallOptions & { readonly revision: number },
  deleted: number,
): Promise<{ readonly text: string; readonly bounds?: Pick<Change, 'first' | 'last'> }> {
  const keys: Uint8Array[] = [];
  const read = async (order: 'ascending' | 'descending', limit: number): Promise<void> => {
    for await (const { key } of client.range(range, { ...past, keysOnly: true, order, limit }))
      keys.push(key);
  };
  try {
    await read('ascending', deleted > shownKeysMax ? shownKeysMax - 1 : deleted);
    if (deleted > shownKeysMax) await read('descending', 1);
  } catch (error) {
    // The keys are deleted, so the command must succeed, also for a user who may not read them.
    if (error instanceof QuorateError) return { text: `The keys cannot be listed: ${error.message}\n` };
    throw error;
  }
  const lines = keys.map((key) => `  ${printable(key)}\n`);
  if (deleted > shownKeysMax) lines.splice(-1, 0, `  ... ${deleted - shownKeysMax} more ...\n`);
  const [first, last] = [keys[0], keys.at(-1)];
  return { text: `Deleted:\n${lines.join('')}`, ...(first && last && { bounds: { first, last } }) };
}
