import { type CallOptions, type KeyVersion, type QuorateClient, QuorateError } from '@quorate/client';
import { type HistoryEnd, readKeyHistory, readRevisionSpans } from '@quorate/client/reports';
import { decodeStrictly, printable } from '@quorate/text/printable';
import type { Command } from 'commander';
import { withConnection } from '../connection/connection.ts';
import { jsonText } from '../format/cells.ts';
import { entryToJson } from '../format/entry-json.ts';
import { formatBytes, parseCount } from '../format/units.ts';
import { formatWriteTime, type WriteTime, writeTimeOf } from '../format/write-time.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { type EscapeOptions, keyNotFound, toBytes, withEscapes } from './key-range.ts';

type HistoryOptions = RequestOptions & EscapeOptions & { readonly limit?: string };

/** What is known of the versions before the oldest that was printed. */
type Older = 'none' | 'more' | 'compacted' | 'unknown';

const valueWidth = 60;

const description = `Prints the versions and deletions of a key, the newest first, and says if older ones were compacted. To go back to one, pass its revision to "get --rev" or "undo --to".

Times are by the cluster's clock. The cluster keeps fewer times as they age, so an old one may have a margin such as ±2m, or only a bound. Values have \\n, \\t, \\\\ and \\xNN for bytes that are not printable, and are cut after ${valueWidth} characters.

With --json, each of "versions" has its "revision", the bounds "earliestMs" and "latestMs" of its time (null if unknown), and the whole "entry" (null for a deletion). "older" tells of versions before these: "none", "more" beyond --limit, "compacted", or "unknown" if a compaction may have removed some.`;

/** `quorate history` */
export function addHistory(program: Command, cli: Invocation): void {
  const command = program
    .command('history')
    .summary('print the versions of a key, with their times')
    .description(description)
    .argument('<key>', 'the key')
    .option('--limit <n>', 'print at most this many versions and deletions')
    .option('--json', 'print JSON, with whole values in base64 and as text');
  withConnection(withEscapes(command)).action(async (keyText: string, options: HistoryOptions) => {
    const key = toBytes(keyText, options);
    const limit = options.limit === undefined ? {} : { limit: parseCount('--limit', options.limit, 1) };
    const isJson = options.json === true;
    await cli.request(options, async (client, call) => {
      const versions = readKeyHistory(client, key, { ...call, ...limit });
      let step = await versions.next();
      // Ask after the first read, so that the times include the newest version.
      const spans = step.done === true ? [] : await readSpans(client, call, cli);
      let oldest: KeyVersion | null = null;
      // The first revision is the highest, and has more than nine digits after a restore.
      const width = Math.max(9, step.done === true ? 0 : String(step.value.revision).length + 1);
      if (isJson) await cli.write('{"versions":[');
      else if (step.done !== true) await cli.write(row('REVISION'.padEnd(width), 'TIME', 'VERSION', 'VALUE'));
      for (; step.done !== true; step = await versions.next()) {
        const time = writeTimeOf(spans, step.value.revision);
        await cli.write(
          isJson ? (oldest === null ? '' : ',') + toJson(step.value, time) : toRow(step.value, time, width),
        );
        oldest = step.value;
      }
      const end = step.value ?? { more: true, compactedRevision: 0 };
      const older = olderThan(oldest, end);
      if (isJson) await cli.write(`],"older":"${older}","compactedRevision":${end.compactedRevision}}\n`);
      if (oldest === null) throw keyNotFound(key);
      if (!isJson) await cli.write(noteOn(older, end));
    });
  });
}

/** The versions are of use without their times, so a failure here is only a warning. */
async function readSpans(
  client: QuorateClient,
  call: CallOptions,
  cli: Invocation,
): ReturnType<typeof readRevisionSpans> {
  try {
    return await readRevisionSpans(client, call);
  } catch (error) {
    if (!(error instanceof QuorateError) || error.code === 'cancelled') throw error;
    cli.context.stderr.write(`quorate: cannot read the times: ${error.message}\n`);
    return [];
  }
}

function olderThan(oldest: KeyVersion | null, { more, compactedRevision }: HistoryEnd): Older {
  if (more) return 'more';
  // A deletion, and every version but the first, follows a put.
  if (oldest !== null && oldest.entry?.version !== 1) return 'compacted';
  // The key may have existed before. That takes a put and a deletion, and the first write of a store has revision 2.
  return Math.min(compactedRevision, (oldest?.revision ?? Infinity) - 1) >= 3 ? 'unknown' : 'none';
}

function noteOn(older: Older, { compactedRevision }: HistoryEnd): string {
  const start = `the history starts at revision ${compactedRevision}`;
  return {
    none: '',
    more: 'There are older versions: raise --limit to see them.\n',
    compacted: `Older versions were compacted: ${start}.\n`,
    unknown: `If the key existed and was deleted before, those versions were compacted: ${start}.\n`,
  }[older];
}

function toJson({ revision, entry }: KeyVersion, time: WriteTime): string {
  return jsonText({ revision, ...time, entry: entry && entryToJson(entry) });
}

function toRow({ revision, entry }: KeyVersion, time: WriteTime, revisionWidth: number): string {
  const [version, value] = entry === null ? ['deleted', ''] : [String(entry.version), shorten(entry.value)];
  return row(String(revision).padEnd(revisionWidth), formatWriteTime(time), version, value);
}

/** The columns have fixed widths, so that each row can be printed as soon as it is read. */
function row(revision: string, time: string, version: string, value: string): string {
  const start = `${revision} ${time.padEnd(33)}  `;
  return value === '' ? `${start}${version}\n` : `${start}${version.padEnd(8)} ${value}\n`;
}

/** Cuts between characters, and never inside an escape. */
function shorten(value: Uint8Array): string {
  let shown = '';
  for (const piece of decodeStrictly(value) ?? value) {
    const text = printable(typeof piece === 'string' ? Buffer.from(piece) : Uint8Array.of(piece));
    if (shown.length + text.length > valueWidth) return `${shown}... (${formatBytes(value.length)})`;
    shown += text;
  }
  return shown;
}
