/** The option `ifRevision`: a write of one key takes effect only if the key still has that revision. */
import type { Bytes } from '../bytes.ts';
import type { NameList } from '../options/option-names.ts';
import { describeArgument, QuorateError } from '../quorate-error.ts';
import { compare, type Comparison } from './compare.ts';
import { natural } from './read-options.ts';

export const revisionNames: NameList<{ readonly ifRevision?: number }> = {
  ifRevision: {
    findNestedProblem: (where, path, value) =>
      Number.isSafeInteger(value) && (value as number) >= 0
        ? null
        : `${where}: ${path} must be an integer of at least 0, got ${describeArgument(value)}. ` +
          'Give the revision of the entry, or 0 if the key must be missing: entry?.revision ?? 0. ' +
          'To write without a condition, leave the option out.',
  },
};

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
