import { isLockAmongValues } from '../coordination/candidates.ts';
import { asProgram } from '../diagnostics/call-context.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { natural } from '../keys/read-options.ts';
import { isGiven, type ValueCheck } from '../options/option-names.ts';
import { describeType, type QuorateError } from '../quorate-error.ts';
import { nameAfter } from './key-names.ts';
import { type JsonCodec, valueOf } from './schema.ts';

/** A value, its key without the view's prefix, and the revision of its last change. */
export type ValueEntry<Value> = { readonly key: string; readonly value: Value; readonly revision: number };

/** The rule of the option `onInvalid`. */
export const invalidCallback: ValueCheck = {
  findNestedProblem: (where, path, value) =>
    typeof value === 'function'
      ? null
      : `${where}: ${path} must be a function that takes the error, got ${describeType(value)}`,
};

/**
 * Decodes the entries that a view's `list` has read. Skips the keys that locks have created below the prefix. `limit`
 * counts only the entries that are yielded, so a page that is shorter than `limit` is the last one.
 */
export async function* decodeEntries<Input, Output>(
  entries: AsyncIterable<KeyValue> | readonly KeyValue[],
  prefix: string,
  codec: Pick<JsonCodec<Input, Output>, 'decode'>,
  { onInvalid, limit }: { readonly onInvalid?: (error: QuorateError) => void; readonly limit?: number },
): AsyncGenerator<ValueEntry<Output>, void, undefined> {
  let left = isGiven(limit) ? natural('limit', limit) : Infinity;
  if (left === 0) return;
  for await (const entry of entries) {
    const decoded = await codec.decode(entry);
    const key = nameAfter(prefix, entry.key);
    if (decoded.error !== null && isLockAmongValues(entry, key)) continue;
    if (decoded.error !== null && onInvalid) {
      asProgram(onInvalid, decoded.error);
      continue;
    }
    yield { key, value: valueOf(decoded), revision: entry.modRevision };
    left -= 1;
    if (left === 0) return;
  }
}

/**
 * Counts the entries, except the lock keys that `decodeEntries` would skip. Decodes only entries that may be lock keys.
 */
export async function countValues<Input, Output>(
  entries: AsyncIterable<KeyValue>,
  prefix: string,
  codec: Pick<JsonCodec<Input, Output>, 'decode'>,
): Promise<number> {
  let count = 0;
  for await (const entry of entries) {
    const mayBeLock = entry.lease !== 0n && isLockAmongValues(entry, nameAfter(prefix, entry.key));
    if (!mayBeLock || (await codec.decode(entry)).error === null) count += 1;
  }
  return count;
}
