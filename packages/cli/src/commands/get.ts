import type { KeyRange, KeyValue, QuorateClient, RangeOptions, SortProperty } from '@quorate/client';
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { jsonText } from '../format/cells.ts';
import { entryToJson } from '../format/entry-json.ts';
import { isPlainText, printable } from '@quorate/text/printable';
import { parseCount } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { styled, write, writeJson } from '../output.ts';
import { keyNotFound, type KeyRangeOptions, toKeyRange, withKeyRange } from './key-range.ts';

type GetOptions = RequestOptions &
  KeyRangeOptions & {
    readonly limit?: string;
    readonly rev?: string;
    readonly keysOnly?: boolean;
    readonly countOnly?: boolean;
    readonly sort?: string;
    readonly serializable?: boolean;
    readonly raw?: boolean;
  };

type Sort = { readonly by: SortProperty; readonly order: 'ascending' | 'descending' };

const description = `Prints the value of a key, or the entries of several keys.

For one key the command prints the exact bytes of the value. At a terminal it adds a line end and escapes bytes that are not printable, unless --raw is given.

For several keys it prints one entry per line: the key, a tab and the value, with \\n, \\t, \\\\ and \\xNN for bytes that are not printable. With --raw it prints the exact bytes of each key and each value, with a line end after each.`;

/** `quorate get` */
export function addGet(program: Command, cli: Invocation): void {
  const command = program.command('get').summary('print keys and values').description(description);
  withKeyRange(command)
    .option('--limit <n>', 'print at most this many entries')
    .option('--rev <revision>', 'read the state as it was at this revision')
    .option(
      '--sort <property>',
      'sort by key, version, create, mod or value; add :desc for the reverse order',
    )
    .option('--keys-only', 'print no values')
    .option('--count-only', 'print only the number of keys')
    .option('--serializable', 'let any member answer from its own data: faster, but possibly outdated')
    .option('--raw', 'print exact bytes, also on a terminal')
    .option('--json', 'print JSON, with keys and values in base64 and as text');
  withConnection(command).action(
    async (key: string | undefined, end: string | undefined, options: GetOptions) => {
      const range = toKeyRange(key, end, options);
      await cli.request(options, (client) => get(client, range, options, cli.context));
    },
  );
}

async function get(
  client: QuorateClient,
  range: KeyRange,
  options: GetOptions,
  context: Context,
): Promise<void> {
  const read = toRangeOptions(options, context);
  const sort = parseSort(options.sort);
  if (options.countOnly === true) {
    const { count, revision } = await client.rangePage(range, { ...read, countOnly: true });
    if (options.json === true) await writeJson(context.stdout, { revision, count });
    else await write(context.stdout, `${count}\n`);
    return;
  }
  if (options.json === true) {
    await printJson(client, range, sort, read, context);
    return;
  }
  if ('key' in range) {
    const { items } = await client.rangePage(range, read);
    const [entry] = items;
    if (entry === undefined) throw keyNotFound(range.key);
    if (options.keysOnly === true) await printLine(entry, options, context);
    else await printValue(entry.value, options, context);
    return;
  }
  for await (const entry of entries(client, range, sort, read)) await printLine(entry, options, context);
}

/** The entries in the requested order: page by page if they are sorted by key, else in one answer. */
async function* entries(
  client: QuorateClient,
  range: KeyRange,
  sort: Sort,
  read: RangeOptions,
): AsyncGenerator<KeyValue> {
  if (sort.by === 'key') {
    yield* client.range(range, { ...read, order: sort.order });
    return;
  }
  const page = await client.rangePage(range, { ...read, sort });
  yield* page.items;
}

async function printJson(
  client: QuorateClient,
  range: KeyRange,
  sort: Sort,
  read: RangeOptions,
  { stdout }: Context,
): Promise<void> {
  // The count is read first, and all pages are then read at its revision.
  const { count, revision } = await client.rangePage(range, { ...read, countOnly: true });
  const fixed = { ...read, revision: read.revision ?? revision };
  await write(stdout, `{"revision":${revision},"count":${count},"kvs":[`);
  let separator = '';
  for await (const entry of entries(client, range, sort, fixed)) {
    await write(stdout, separator + jsonText(entryToJson(entry)));
    separator = ',';
  }
  await write(stdout, ']}\n');
  if ('key' in range && count === 0) throw keyNotFound(range.key);
}

/**
 * Prints the exact bytes of a value, unless they would garble a terminal. At a terminal and in a script, a line end
 * separates the value from the next output.
 */
async function printValue(value: Uint8Array, options: GetOptions, context: Context): Promise<void> {
  const { stdout, scriptLine } = context;
  const isTerminal = stdout.isTTY === true;
  const isExact = options.raw === true || (!isTerminal && scriptLine === undefined);
  const isHarmful = isTerminal && !isExact && !isPlainText(value);
  await write(stdout, isHarmful ? printable(value) : value);
  if (!isExact && (isHarmful || value.at(-1) !== 0x0a)) await write(stdout, '\n');
}

async function printLine(entry: KeyValue, options: GetOptions, { stdout }: Context): Promise<void> {
  if (options.raw === true) {
    await write(stdout, entry.key);
    await write(stdout, '\n');
    if (options.keysOnly === true) return;
    await write(stdout, entry.value);
    await write(stdout, '\n');
    return;
  }
  const key = styled(stdout, 'cyan', printable(entry.key));
  await write(stdout, options.keysOnly === true ? `${key}\n` : `${key}\t${printable(entry.value)}\n`);
}

function toRangeOptions(options: GetOptions, { signal }: Context): RangeOptions {
  return {
    ...(options.limit === undefined ? {} : { limit: parseCount('--limit', options.limit, 1) }),
    ...(options.rev === undefined ? {} : { revision: parseCount('--rev', options.rev, 1) }),
    keysOnly: options.keysOnly ?? false,
    serializable: options.serializable ?? false,
    signal,
  };
}

const sortProperties: Readonly<Record<string, SortProperty>> = {
  key: 'key',
  version: 'version',
  create: 'createRevision',
  mod: 'modRevision',
  value: 'value',
};

function parseSort(text = 'key'): Sort {
  const [, name = '', order = 'asc'] = /^([a-z]+)(?::(asc|desc))?$/.exec(text) ?? [];
  const by = sortProperties[name];
  if (by !== undefined) return { by, order: order === 'desc' ? 'descending' : 'ascending' };
  throw usageError(
    `cannot sort by ${JSON.stringify(text)}`,
    'Write key, version, create, mod or value, with :desc for the reverse order.',
  );
}
