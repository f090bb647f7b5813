import type { RequestOp } from '@quorate/protocol';
import { type Key, type KeyRange, toKey, toKeyRange } from '../key-range.ts';
import { hashOf } from '../index/key-table.ts';
import { StoreError } from '../store-error.ts';

/** The keys that a list of operations may change. */
type Changes = { readonly puts: readonly Key[]; readonly deletes: readonly KeyRange[] };

/** A change, and the number of its operation in the list. */
type NumberedPut = { readonly key: Key; readonly operation: number };
type NumberedDelete = { readonly range: KeyRange; readonly operation: number };

/**
 * Throws `duplicate-key` if two operations could put the same key, or one could put a key that another deletes, because
 * a key changes at most once in a revision. Two operations may delete the same key. The two lists of a nested
 * transaction may change the same keys, because only one of them is executed.
 *
 * Costs O(n log n) for each level of nested transactions.
 */
export function checkDuplicateKeys(operations: readonly RequestOp[]): void {
  if (operations.length > 1 || operations[0]?.request?.$case === 'requestTxn') changesOf(operations);
}

function changesOf(operations: readonly RequestOp[]): Changes {
  const puts: NumberedPut[] = [];
  const deletes: NumberedDelete[] = [];
  for (const [operation, { request }] of operations.entries()) {
    switch (request?.$case) {
      case 'requestPut':
        puts.push({ key: toKey(request.requestPut.key), operation });
        break;
      case 'requestIncrement':
        puts.push({ key: toKey(request.requestIncrement.key), operation });
        break;
      case 'requestPutWithTtl':
        puts.push({ key: toKey(request.requestPutWithTtl.key), operation });
        break;
      case 'requestDeleteRange': {
        const { key, rangeEnd } = request.requestDeleteRange;
        deletes.push({ range: toKeyRange(key, rangeEnd), operation });
        break;
      }
      case 'requestTxn': {
        const success = changesOf(request.requestTxn.success);
        const failure = changesOf(request.requestTxn.failure);
        for (const key of new Set([...success.puts, ...failure.puts])) puts.push({ key, operation });
        for (const range of success.deletes) deletes.push({ range, operation });
        for (const range of failure.deletes) deletes.push({ range, operation });
        break;
      }
      case 'requestRange':
      case undefined:
        break;
    }
  }
  const keys = puts.map(({ key }) => key);
  if (hasDuplicates(keys) || (deletes.length > 0 && overlap(puts, deletes))) {
    throw new StoreError('duplicate-key');
  }
  return { puts: keys, deletes: deletes.map(({ range }) => range) };
}

/** The average number of probes allowed per key before the check falls back to a Set. Only crafted keys need more. */
const stepsPerKey = 8;

/** Uses its own hash table: a Set is several times slower for new strings, because V8 interns each of them. */
function hasDuplicates(keys: readonly Key[]): boolean {
  const slots = new Int32Array(2 ** Math.ceil(Math.log2(2 * keys.length + 1)));
  const mask = slots.length - 1;
  let steps = stepsPerKey * keys.length;
  for (const [index, key] of keys.entries()) {
    let slot = hashOf(key) & mask;
    for (let other = slots[slot] as number; other !== 0; other = slots[slot] as number) {
      if (keys[other - 1] === key) return true;
      if (steps === 0) return new Set(keys).size < keys.length;
      steps -= 1;
      slot = (slot + 1) & mask;
    }
    slots[slot] = index + 1;
  }
  return false;
}

/** Whether an operation deletes a key that another one puts. */
function overlap(puts: readonly NumberedPut[], deletes: readonly NumberedDelete[]): boolean {
  const sorted = puts.toSorted((a, b) => (a.key < b.key ? -1 : 1));
  // For each put, the index of the next put of another operation. It avoids a search through many puts of the same
  // operation.
  const nextOfOther = Array.from({ length: sorted.length }, () => sorted.length);
  for (let index = sorted.length - 2; index >= 0; index--) {
    const isSame = sorted[index]?.operation === sorted[index + 1]?.operation;
    nextOfOther[index] = isSame ? (nextOfOther[index + 1] as number) : index + 1;
  }
  return deletes.some(({ range, operation }) => {
    const first = firstNotBefore(sorted, range.start);
    const end = range.end === null ? sorted.length : firstNotBefore(sorted, range.end);
    if (first >= end) return false;
    return sorted[first]?.operation !== operation || (nextOfOther[first] as number) < end;
  });
}

/** The index of the first put whose key is not before `key`. */
function firstNotBefore(sorted: readonly NumberedPut[], key: Key): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] as NumberedPut).key < key) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}
