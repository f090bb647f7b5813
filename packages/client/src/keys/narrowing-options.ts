/**
 * Refuses the options that a program gives to narrow a range, where the call cannot honour them. They may stand in the
 * range or in the options, and one object may be both. Unlike `OptionNames`, these checks refuse only the exact names.
 */
import { Buffer } from 'node:buffer';
import { isBytes } from '@quorate/protocol/internal/realms';
import { toBytes } from '../bytes.ts';
import { isGiven, isOptions } from '../options/option-names.ts';
import { QuorateError } from '../quorate-error.ts';
import { afterPrefix, boundNames, checkRange, type KeyRange } from './key-range.ts';

/** The options that narrow a read, each with its value that narrows nothing. */
const narrowingOptions: readonly (readonly [name: string, neutral: number | string])[] = [
  ['limit', Infinity],
  ['after', ''],
  ['revision', 0],
  ['minModRevision', 0],
  ['maxModRevision', Infinity],
  ['minCreateRevision', 0],
  ['maxCreateRevision', Infinity],
];

const inBatches =
  'It deletes its whole range. To delete in batches, read some keys with rangePage(range, { limit: 100 }), and delete ' +
  'those: transaction().then(...items.map(({ key }) => operation.delete(key))).commit().';

const inRange = 'Give the bounds in the range, as { from, to } without a prefix.';

const slash = '/'.charCodeAt(0);

let hasWarnedOfOpenEnd = false;

/** Throws `invalid-argument` if a deletion would remove more than its arguments ask for. Warns of an undefined `to`. */
export function checkDeletion(where: string, range: KeyRange, options: unknown): void {
  if (!isOptions(range) || 'key' in range) return;
  const bounds: Readonly<Record<string, unknown>> = 'prefix' in range ? {} : range;
  for (const [name, neutral] of narrowingOptions) {
    const values = [fieldOf(range, name), fieldOf(options, name)];
    if (values.some((value) => isGiven(value) && value !== neutral)) throw refusal(where, name, inBatches);
  }
  for (const name of ['from', 'to']) {
    const bound = fieldOf(options, name);
    if (isGiven(bound) && !isSameKey(bound, bounds[name])) throw refusal(where, name, inRange);
  }
  // `checkRangeCall` skips an object that is both arguments, so it would ignore a bound such as `end`.
  if (Object.is(range, options))
    checkRange(where, Object.fromEntries(boundNames.map((name) => [name, fieldOf(range, name)])) as KeyRange);
  if (hasWarnedOfOpenEnd || !('to' in bounds) || bounds['to'] !== undefined) return;
  hasWarnedOfOpenEnd = true;
  process.emitWarning(
    `${where} got a range whose \`to\` is undefined, so it deletes up to the last key of the store or namespace. ` +
      'If you want that, leave `to` out.',
    { type: 'QuorateWarning', code: 'QUORATE_OPEN_RANGE' },
  );
}

/** Throws `invalid-argument` if a read of a range gets the cursor `after`, and the range plainly does not continue there. */
export function checkCursor(where: string, range: KeyRange, options: unknown): void {
  const after = fieldOf(options, 'after') ?? fieldOf(range, 'after');
  if (!ignoresCursor(range, after)) return;
  const advice =
    "Begin the range behind the last key, with { from: lastKey + '\\0', to }, or use values(prefix).list({ after }).";
  throw refusal(where, 'after', advice);
}

function refusal(where: string, name: string, advice: string): QuorateError {
  return new QuorateError('invalid-argument', `${where} has no option ${name}. ${advice}`);
}

function fieldOf(object: unknown, name: string): unknown {
  return isOptions(object) ? object[name] : undefined;
}

function isKey(value: unknown): value is string | Uint8Array {
  return typeof value === 'string' || isBytes(value);
}

/**
 * A program can derive its bounds from its cursor in any way, and begin its loop with any value. So only a key that is
 * not a bound counts as ignored, and only by two kinds of range: a whole prefix, and one that has the key strictly inside
 * while neither bound contains it as a part.
 */
function ignoresCursor(range: KeyRange, after: unknown): boolean {
  const cursor = bufferOf(after);
  if (cursor === null || cursor.length === 0 || isGiven(fieldOf(range, 'key'))) return false;
  const [from, to, prefix] = ['from', 'to', 'prefix'].map((name) => bufferOf(fieldOf(range, name)));
  if ([from, to, prefix].some((bound) => bound?.equals(cursor))) return false;
  if (prefix || (from?.at(-1) === slash && isSameKey(to, afterPrefix(from)))) return true;
  if (from?.includes(cursor) || to?.includes(cursor)) return false;
  return (!from || from.compare(cursor) < 0) && (!to || to.compare(cursor) > 0);
}

function bufferOf(key: unknown): Buffer | null {
  return isKey(key) ? Buffer.from(toBytes(key)) : null;
}

function isSameKey(one: unknown, other: unknown): boolean {
  return isKey(one) && isKey(other) && Buffer.compare(toBytes(one), toBytes(other)) === 0;
}
