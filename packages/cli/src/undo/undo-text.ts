import { dirname } from 'node:path';
import type {
  Action,
  Conflict,
  Difference,
  Preview,
  Shown,
  ShownValue,
  Undo,
  UndoError,
  UndoRequest,
} from '@quorate/client/undo';
import { decodeStrictly, printable } from '@quorate/text/printable';
import { formatTime } from '../backup/parse-time.ts';
import { CliError, messageOf } from '../cli-error.ts';
import { toBase64 } from '../format/entry-json.ts';
import { counted, formatId } from '../format/units.ts';

const signs: Readonly<Record<Action, string>> = {
  create: '+',
  update: '~',
  delete: '-',
  skip: '!',
  leased: '=',
};
const columnsMax = { key: 200, value: 60 };

export const queuesNote =
  'Some of these keys look like queues of BullMQ. Stop their workers and producers first, or jobs can be stranded. Jobs that have finished since then run again.\n';

export function previewText({ prefix, origin }: UndoRequest, undo: Undo): string {
  const { changes, isAtomic, kept, writer } = undo;
  const { past, presentRevision, difference } = undo.preview;
  const keys = prefix.length === 0 ? 'all keys' : `prefix "${keyText(prefix)}"`;
  const source =
    past.source === 'history' ? "the cluster's history" : `the backup${origin === '' ? '' : ` (${origin})`}`;
  const when = past.atMs === null ? '' : `, as of ${formatTime(past.atMs)}`;
  if (kept !== null) {
    const rest = `${changes.count} of ${counted(kept.header.count, 'key')} remain`;
    const left =
      writer.conflictCount === 0
        ? ''
        : `Not overwritten: ${conflictsText(writer.conflicts, writer.conflictCount)}\n`;
    return `${keys}: resuming the undo to revision ${past.revision}${when}, read from ${kept.path}\n${rest}\n${left}`;
  }
  const head = `${keys}: from revision ${presentRevision} back to revision ${past.revision}${when}, read from ${source}\n`;
  const gapMs = past.askedMs === null || past.atMs === null ? 0 : past.askedMs - past.atMs;
  const gap = `That is ${Math.round(gapMs / 1_000)} s before the time asked for. If keys were written in those seconds, these writes are undone too.\n`;
  const parts = 'Not atomic: this takes several transactions, and readers see the states between them.\n';
  const body = Object.values(difference.counts).every((count) => count === 0)
    ? ''
    : differenceText(difference);
  const { left } = difference.jobs;
  const jobs = `Scheduled jobs stay as they are, so that no finished run is repeated. --include-jobs puts them back too: ${counted(left, 'key')}\n`;
  return `${head}${gapMs >= 1_000 ? gap : ''}${body}${left > 0 ? jobs : ''}${isAtomic ? '' : parts}`;
}

export function previewToJson({ past, presentRevision, difference }: Preview) {
  return {
    source: past.source,
    toRevision: past.revision,
    toTime: past.atMs === null ? null : new Date(past.atMs).toISOString(),
    previewRevision: presentRevision,
    counts: difference.counts,
    leases: difference.leases,
    ttls: { kept: difference.ttls?.kept ?? 0, unknown: difference.ttls?.unknown ?? 0 },
    jobs: difference.jobs,
    shown: difference.shown.map(shownToJson),
  };
}

function differenceText({ counts, leases, ttls, jobs, shown }: Difference): string {
  const { kept = 0, unknown = 0 } = ttls ?? {};
  const hidden = counts.create + counts.update + counts.delete + counts.skip + counts.leased - shown.length;
  const notes = [
    [
      counts.skip - unknown,
      'Not restored (!), because the lease or TTL has ended. --ttl restores them with a new TTL, --make-permanent without one',
    ],
    [unknown, 'Not restored (!), because the cluster no longer knows when they would have expired'],
    [
      counts.leased,
      'Left as they are (=), because a granted lease holds them now, or they were ephemeral keys such as locks. --include-leased changes them too',
    ],
    [kept, 'Restored with their original expiry'],
    [
      leases.dropped,
      'Permanent from now on, because the lease has ended. Each may be a lock, which then never ends',
    ],
    [
      leases.replaced,
      'Restored with a new TTL, even if the old one has expired. Each may be a lock, which is then held for that long',
    ],
    [leases.kept - kept, 'Restored with a live lease. Any lock among them is held again'],
    [
      leases.disturbed,
      'Changed because of --include-leased. A lock among them loses its owner, or returns to a former one',
    ],
    [jobs.written, 'Keys of scheduled jobs. Runs that have finished since may be repeated'],
  ] as const;
  return [
    ...shown.map(lineOf),
    ...(hidden > 0 ? [`... and ${hidden} more; --limit shows more`] : []),
    `${counts.create} to bring back (+), ${counts.update} to overwrite (~), ${counts.delete} to delete (-)`,
    ...notes.flatMap(([count, note]) => (count === 0 ? [] : [`${note}: ${counted(count, 'key')}`])),
    '',
  ].join('\n');
}

function lineOf({ action, key, present, past }: Shown): string {
  const values = [present, past].flatMap((value) => (value === null ? [] : [valueText(value)]));
  return `${signs[action]} ${keyText(key)}\t${values.join(' -> ')}`;
}

function keyText(key: Uint8Array): string {
  return cut(printable(key), columnsMax.key);
}

function valueText({ start, bytes, lease }: ShownValue): string {
  const whole = printable(start.length < bytes ? withoutCutCharacter(start) : start);
  const text = cut(whole, columnsMax.value);
  const size = text === whole && start.length === bytes ? '' : ` (${bytes} bytes)`;
  return `"${text}"${size}${lease === 0n ? '' : ` (lease ${formatId(lease)})`}`;
}

/** Text that was cut within a character would be shown as binary. */
function withoutCutCharacter(start: Uint8Array): Uint8Array {
  const candidates = [0, 1, 2, 3].map((surplus) => start.subarray(0, start.length - surplus));
  return candidates.find((bytes) => decodeStrictly(bytes) !== null) ?? start;
}

function cut(text: string, columns: number): string {
  return text.length <= columns ? text : `${text.slice(0, columns).toWellFormed()}...`;
}

const reasons: Readonly<Record<Conflict['reason'], string>> = {
  created: 'created',
  changed: 'changed',
  deleted: 'deleted',
  'lease-ended': 'its lease ended',
};

export function conflictsText(conflicts: readonly Conflict[], count: number): string {
  const named = conflicts.map(({ key, reason }) => `${keyText(key)} (${reasons[reason]})`).join(', ');
  const more = count > conflicts.length ? ` and ${count - conflicts.length} more` : '';
  return `${counted(count, 'key')} changed since the preview: ${named}${more}`;
}

/** Like `entryToJson`. */
export function keyToJson(key: Uint8Array): { key: string; keyText: string | null } {
  return { key: toBase64(key), keyText: decodeStrictly(key) };
}

function shownToJson({ action, key, present, past }: Shown) {
  return { action, ...keyToJson(key), present: valueToJson(present), past: valueToJson(past) };
}

function valueToJson(value: ShownValue | null) {
  if (value === null) return null;
  const { start, bytes, lease } = value;
  return { start: toBase64(start), startText: decodeStrictly(start), bytes, lease: String(lease) };
}

export function toCliError({ problem, cause }: UndoError): CliError {
  const error = (message: string, hint: string): CliError => new CliError(message, { hint, cause });
  switch (problem.code) {
    case 'scratch':
      return error(
        `cannot use a temporary file in ${dirname(problem.path)}: ${messageOf(cause)}`,
        'Set TMPDIR to a writable directory with room for the old values.',
      );
    case 'journal':
      return error(
        `cannot use ${problem.path} for the plan of the undo: ${messageOf(cause)}`,
        '--state-dir must be a persistent directory with room for the old values. --discard gives up a damaged plan.',
      );
    case 'other-time':
    case 'other-options':
      return error(
        `an undo of these keys is unfinished, and began with ${problem.code === 'other-time' ? 'another time' : 'other options'}`,
        `Complete it with its options and --to ${problem.revision}, or give it up with --to ${problem.revision} --discard.`,
      );
    case 'too-large':
      return error(
        `${keyText(problem.key)} is too large for the cluster: it takes ${problem.bytes} bytes`,
        'Raise --max-request-bytes of the members.',
      );
  }
}
