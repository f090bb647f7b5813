/** The option `ifRevision`: a write of one key takes effect only if the key still has that revision. */
import type { Bytes } from '../bytes.ts';
import { isGiven } from '../options/option-names.ts';
import { QuorateError } from '../quorate-error.ts';
import { compare, type Comparison } from './compare.ts';
import { natural } from './read-options.ts';

const warned = new Set<string>();

/**
 * The revision that these options require, or undefined if they require none.
 *
 * Only `put` and `delete` require a number. Other calls ignored the option in earlier releases, so working programs
 * pass them a bigint, the digits from a form, an ETag, or the `false` of `isChecked && revision`. Any other value, such
 * as `''`, `'*'` or -1, sets no condition and causes a warning.
 */
export function requiredRevision(options: { readonly ifRevision?: unknown } | null): number | undefined {
  const given = options?.ifRevision;
  if (!isGiven(given) || given === false) return undefined;
  const digits = typeof given === 'string' ? /^(?:(\d+)|(?:W\/)?"(\d+)")$/.exec(given) : null;
  const whole = digits?.[1] ?? digits?.[2] ?? (typeof given === 'bigint' ? given : undefined);
  const revision = whole === undefined ? given : Number(whole);
  if (typeof revision === 'number' && Number.isSafeInteger(revision) && revision >= 0) return revision;
  warnOfRevision('ifRevision is not a revision, so the write has no condition. Give a whole number from 0.');
  return undefined;
}

/** Warns that an `ifRevision` does not protect its write. Each distinct message is emitted only once. */
export function warnOfRevision(message: string): void {
  if (warned.has(message)) return;
  warned.add(message);
  process.emitWarning(message, { type: 'QuorateWarning', code: 'QUORATE_IF_REVISION' });
}

/**
 * The condition that the key's `modRevision` is `revision`, which is 0 for a missing key. Throws `invalid-argument`.
 */
export function hasRevision(key: Bytes, revision: number): Comparison {
  return compare(key, 'modRevision', '=', natural('ifRevision', revision));
}

/**
 * The error for a write whose `ifRevision` does not match. If `key` is omitted, the tracing wrapper of the call adds
 * its key to the error.
 */
export function staleRevision(revision: number, key?: string): QuorateError {
  const subject = key === undefined ? 'the key' : `the key ${JSON.stringify(key)}`;
  const problem = revision === 0 ? 'exists' : `does not have the revision ${revision}`;
  return new QuorateError('conflict', `the write had no effect, because ${subject} ${problem}`, {
    ...(key !== undefined && { key }),
    hint: 'Read the key again, and give the revision of its last change as ifRevision, or 0 if it is missing.',
  });
}
