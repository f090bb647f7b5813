import { setTimeout as sleep } from 'node:timers/promises';
import { type QuorateClient, QuorateError, type Quota } from '@quorate/client';
import { quotaPrefixMaxBytes } from '@quorate/protocol';
import { byteSize, MalformedValue } from '@quorate/server/configuration';
import { quotaState } from '@quorate/admin/findings';
import { printable } from '@quorate/text/printable';
import type { Command } from 'commander';
import { refuseEmpty, usageError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import { ProgressLine } from '../format/progress-line.ts';
import { formatTable } from '../format/table.ts';
import { counted, formatBytes, parseCount, parseDuration } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { type EscapeOptions, toBytes, withEscapes } from './key-range.ts';

type PrefixOptions = RequestOptions & EscapeOptions;
type SetOptions = PrefixOptions & { readonly bytes?: string; readonly keys?: string };

const progressIntervalMs = 500;

const setDescription = `Limits the live keys that begin with PREFIX. A write that would grow them beyond a limit is refused. Only root may set quotas.

Give --bytes, --keys or both. They replace both earlier limits of PREFIX, so a limit that you leave out is lifted, and the output says so. No key is deleted, even if PREFIX is above a limit already.

The command waits until the existing keys are counted, so the timeout is 5m by default. If you interrupt the wait, the quota stays set. See docs/operating/space.md#quotas-of-prefixes.`;

const listDescription = `Prints the quotas of the prefixes that you may read, with what they use. BYTES has the live keys and their values.

A quota is "nearly full" or "full" near or at a limit, "closed" with a limit of 0, and "counting" while its first count runs.`;

/** `quorate quota` */
export function addQuota(program: Command, cli: Invocation): void {
  const quota = program
    .command('quota')
    .summary('limit the space of prefixes')
    .description('Limits the bytes and the number of the keys below a prefix.');
  const set = quota
    .command('set')
    .summary('set the limits of a prefix')
    .description(setDescription)
    .argument('<prefix>', 'the beginning of the keys, such as tenants/a/')
    .option('--bytes <size>', 'the most bytes of live keys and values, such as 100MiB')
    .option('--keys <count>', 'the most live keys')
    .option('--json', 'print JSON, with the prefix escaped as in the table, and a lifted limit in "lifted"');
  withConnection(withEscapes(set)).action(async (prefix: string, options: SetOptions) =>
    setQuota(cli, toPrefix(prefix, options), options),
  );
  const list = quota
    .command('list')
    .alias('ls')
    .summary('print the quotas and their use')
    .description(listDescription)
    .option('--json', 'print JSON, with prefixes escaped as in the table');
  withConnection(list).action(async (options: RequestOptions) => {
    const quotas = await cli.request(options, (client, call) => client.quotas.list(call));
    const text = quotas.length === 0 ? 'no quotas\n' : toTable(quotas);
    await cli.print(options, { quotas: quotas.map(toJson) }, text);
  });
  const remove = quota
    .command('remove')
    .alias('rm')
    .summary('remove the quota of a prefix')
    .description('Removes the quota of PREFIX, and none of its keys. It is no error if there is none.')
    .argument('<prefix>', 'the prefix; with --escaped, as "quota list" shows it')
    .option('--json', 'print JSON');
  withConnection(withEscapes(remove)).action(async (text: string, options: PrefixOptions) => {
    const prefix = toPrefix(text, options);
    const removed = await cli.request(options, (client, call) => client.quotas.remove(prefix, call));
    await cli.print(options, { removed }, `${counted(Number(removed), 'quota')} removed\n`);
  });
}

function toPrefix(text: string, options: EscapeOptions): Buffer {
  refuseEmpty('the prefix', text, "The members' option --quota-backend-bytes limits the whole store.");
  const prefix = Buffer.from(toBytes(text, options));
  if (prefix.length <= quotaPrefixMaxBytes) return prefix;
  throw usageError(`the prefix has ${prefix.length} bytes, and may have at most ${quotaPrefixMaxBytes}`);
}

async function setQuota(cli: Invocation, prefix: Buffer, options: SetOptions): Promise<void> {
  if (options.bytes === undefined && options.keys === undefined)
    throw usageError('no limit given', 'Give --bytes, --keys or both. "quota remove" lifts all limits.');
  const limits = {
    maxBytes: options.bytes === undefined ? null : parseSize(options.bytes),
    maxKeys: options.keys === undefined ? null : parseCount('--keys', options.keys),
  };
  const timeout =
    options.timeout === undefined ? {} : { timeoutMs: parseDuration('--timeout', options.timeout) };
  const { before, quota } = await cli.request(options, async (client, call) => {
    const before = (await client.quotas.list(call)).find((each) => prefix.equals(each.prefix));
    using line = new ProgressLine(cli.context.stderr);
    const end = new AbortController();
    const shown = cli.context.stderr.isTTY === true && showCount(client, prefix, line, end.signal);
    try {
      return { before, quota: await client.quotas.set(prefix, limits, { ...call, ...timeout }) };
    } finally {
      end.abort();
      await shown;
    }
  });
  const name = limits.maxBytes === null ? 'maxBytes' : 'maxKeys';
  const lifted = limits[name] === null ? (before?.[name] ?? null) : null;
  if (lifted === null) return cli.print(options, toJson(quota), toTable([quota]));
  const amount = name === 'maxBytes' ? formatBytes(lifted) : counted(lifted, 'key');
  const note = `The earlier limit of ${amount} is lifted. To have both limits, give --bytes and --keys together.\n`;
  await cli.print(options, { ...toJson(quota), lifted: { [name]: lifted } }, toTable([quota]) + note);
}

function parseSize(text: string): number {
  try {
    return byteSize({ min: 0, max: 1024 ** 4 }).parseText(text);
  } catch (error) {
    throw error instanceof MalformedValue ? usageError(`--bytes: ${error.message}`) : error;
  }
}

/** Shows how far the first count is, until the signal is aborted. */
async function showCount(
  client: QuorateClient,
  prefix: Buffer,
  line: ProgressLine,
  signal: AbortSignal,
): Promise<void> {
  try {
    for (let total: number | undefined; ; ) {
      await sleep(progressIntervalMs, undefined, { signal });
      const quota = (await client.quotas.list({ signal })).find((each) => prefix.equals(each.prefix));
      if (quota?.isCounting !== true) continue;
      total ??= await client.count({ prefix }, { signal });
      line.update(quota.keys / Math.max(1, total), `counted ${quota.keys} of ${counted(total, 'key')}`);
    }
  } catch (error) {
    // The command's own call reports a failure of the cluster.
    if (!signal.aborted && !(error instanceof QuorateError)) throw error;
  }
}

function toTable(quotas: readonly Quota[]): string {
  const rows = quotas.map((quota) => [
    printable(quota.prefix),
    formatBytes(quota.bytes),
    quota.maxBytes === null ? '-' : formatBytes(quota.maxBytes),
    String(quota.keys),
    String(quota.maxKeys ?? '-'),
    quotaState(quota) || 'ok',
  ]);
  return formatTable(['PREFIX', 'BYTES', 'MAX BYTES', 'KEYS', 'MAX KEYS', 'STATE'], rows, 1);
}

function toJson({ prefix, maxBytes, maxKeys, bytes, keys, isCounting }: Quota): object {
  return { prefix: printable(prefix), maxBytes, maxKeys, bytes, keys, isCounting };
}
