import type { Quota, Usage, UsageSum } from '@quorate/client';
import { quotaId } from '@quorate/server/quota-id';
import { quotaState } from '@quorate/admin/findings';
import { printable } from '@quorate/text/printable';
import { shortName } from '@quorate/text';
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import { partialNote } from '../connection/largest-prefixes.ts';
import { readQuotas } from '../connection/read-quotas.ts';
import { formatTable } from '../format/table.ts';
import { formatBytes, parseCount, parseDuration } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { type EscapeOptions, toBytes, withEscapes } from './key-range.ts';

type UsageOptions = RequestOptions &
  EscapeOptions &
  Readonly<Record<'separator' | 'depth' | 'limit', string>>;

const description = `Shows space usage by prefix, largest first.

LIVE has the bytes of present keys and values, and HISTORY those of replaced versions and deletions that are not compacted. WRITES/S counts puts and deletions in the last minute, or since the member's start or the last compaction. Only keys that you may read are counted. For the whole store, a last line has what else counts toward the quota.

A second table has the quotas that limit keys below PREFIX, the fullest first. ID is the label of a quota in the metrics and alerts.

The member reads every version below PREFIX while it serves other requests, so the timeout is 5m by default.`;

/** `quorate usage` */
export function addUsage(program: Command, cli: Invocation): void {
  const command = program
    .command('usage')
    .summary('show space usage by prefix')
    .description(description)
    .argument('[prefix]', 'count only the keys that begin with this')
    .option('--depth <levels>', 'how many levels below the prefix a row has', '1')
    .option('--separator <text>', 'the separator between the levels of a key', '/')
    .option('--limit <rows>', 'the maximum number of rows; the rest are summed', '20')
    .option('--json', 'print JSON, with prefixes escaped as in the table, and in full');
  withConnection(withEscapes(command)).action(async (prefix: string | undefined, options: UsageOptions) => {
    if (options.separator === '') throw usageError('--separator is empty', 'For example: / or :.');
    const settings = {
      separator: toBytes(options.separator, options),
      depth: parseCount('--depth', options.depth, 1, 1_000),
      limit: parseCount('--limit', options.limit, 1, 1_000),
      timeoutMs: parseDuration('--timeout', options.timeout ?? '5m'),
    };
    const below = toBytes(prefix ?? '', options);
    const { usage, quotas } = await cli.request(options, async (client, call) => ({
      usage: await client.usage(below, { ...call, ...settings }),
      quotas: await readQuotas(client, below, call),
    }));
    const rows = usage.rows.map((row) => {
      const { isKey, keys, liveBytes, historyBytes, writesPerSecond } = row;
      return { prefix: printable(row.prefix), isKey, keys, liveBytes, historyBytes, writesPerSecond };
    });
    const json = { ...usage, rows, quotas: quotas.map(quotaToJson) };
    await cli.print(options, json, toText(usage) + quotasToText(quotas, settings.limit));
  });
}

function quotaToJson({ prefix, keys, maxKeys, bytes, maxBytes, isCounting }: Quota): object {
  return { prefix: printable(prefix), id: quotaId(prefix), keys, maxKeys, bytes, maxBytes, isCounting };
}

function quotasToText(quotas: readonly Quota[], rowsMax: number): string {
  if (quotas.length === 0) return '';
  const lines = quotas.slice(0, rowsMax).map((quota) => {
    const { prefix, keys, maxKeys, bytes, maxBytes } = quota;
    const sizes = [formatBytes(bytes), maxBytes === null ? '-' : formatBytes(maxBytes)];
    return [
      shortName(prefix),
      quotaId(prefix),
      quotaState(quota),
      String(keys),
      String(maxKeys ?? '-'),
      ...sizes,
    ];
  });
  if (quotas.length > rowsMax) lines.push([`(${quotas.length - rowsMax} more)`]);
  return `\n${formatTable(['QUOTA', 'ID', 'STATE', 'KEYS', 'MAX KEYS', 'LIVE', 'MAX LIVE'], lines, 3)}`;
}

function toText({ rows, rest, total, store, isPartial }: Usage): string {
  const lines = rows.map((row) => cells(shortName(row.prefix), row));
  if (rest.rows > 0) lines.push(cells(`(${rest.rows} more)`, rest));
  lines.push(cells('(total)', total));
  const table = formatTable(['PREFIX', 'KEYS', 'LIVE', 'HISTORY', 'WRITES/S'], lines, 1);
  if (store === undefined) return isPartial ? `${table}${partialNote}\n` : table;
  const leases = `leases: ${store.leases} (${formatBytes(store.leaseBytes)})`;
  const sessions = `client sessions: ${store.clientSessions} (${formatBytes(store.clientSessionBytes)})`;
  return `${table}${leases}, ${sessions}, overhead: ${formatBytes(store.overheadBytes)}\n`;
}

function cells(name: string, { keys, liveBytes, historyBytes, writesPerSecond: rate }: UsageSum): string[] {
  const writes = rate?.toFixed(rate > 0 && rate < 10 ? 2 : 0) ?? '-';
  return [name, String(keys), formatBytes(liveBytes), formatBytes(historyBytes), writes];
}
