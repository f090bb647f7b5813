import type { Comparison, Operation } from '@quorate/client';
import { usageError } from '../cli-error.ts';

/** The conditions and operations of a transaction. */
export type TransactionPlan = {
  readonly conditions: readonly Comparison[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
};

/** The numbers of a key by the names that the command line has for them. */
export const numberProperties = new Map<unknown, 'version' | 'createRevision' | 'modRevision'>([
  ['version', 'version'],
  ['create', 'createRevision'],
  ['mod', 'modRevision'],
]);

/** The largest `--max-txn-ops`. The member checks its own limit. */
const listMaxLength = 10_000;

/** Throws a usage error if no member would take so many conditions, or so many operations in a branch. */
export function limitList(section: string, length: number): void {
  if (length <= listMaxLength) return;
  throw usageError(
    `"${section}" has more than ${listMaxLength} entries`,
    `Split the transaction: --max-txn-ops is 128 by default, and at most ${listMaxLength}. To write many keys, use "quorate import".`,
  );
}
