import { kvService } from '@quorate/protocol';
import { type Bytes, toBytes } from '../bytes.ts';
import { type CallOptions, toCallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { Reservation } from '../calls/reservation.ts';
import { missing } from './compare.ts';
import { toWriteOptions, type WriteOptions } from './held.ts';
import { deleteConditionally } from './conditional-writes.ts';
import { putMany, type PutManyOptions } from './many.ts';
import type { KeyRange } from './key-range.ts';
import {
  type DeleteOptions,
  type DeleteResult,
  type Operation,
  operation,
  type PutIfMissingOptions,
  toDeleteRequest,
  toDeleteResult,
} from './operation.ts';
import { readPage } from './read-page.ts';
import { Transaction, type TransactionResult } from './transaction.ts';
import { keyOf } from '../diagnostics/error-subjects.ts';
import { isGiven } from '../options/option-names.ts';
import { withSubject } from '../quorate-error.ts';
import type { KeyValue } from './key-value.ts';
import { type RangeOptions, type ReadPage, readPages } from './range-pages.ts';

/** Reads a range page by page. */
export function readRange(
  caller: Caller,
  range: KeyRange,
  options: RangeOptions,
): AsyncIterableIterator<KeyValue> {
  const read: ReadPage = async (part, page) => {
    try {
      return await readPage(caller, part, page);
    } catch (error) {
      throw withSubject(error, { operation: 'range', ...keyOf(range) });
    }
  };
  return readPages(read, range, options);
}

/** Deletes a range with one request. `ifRevision` is for a range of one key. */
export function deleteKeys(
  caller: Caller,
  range: KeyRange,
  options: DeleteOptions & WriteOptions,
  ifRevision?: number,
): Promise<DeleteResult> {
  const request = toDeleteRequest(range, options);
  if (options.held || isGiven(ifRevision)) return deleteConditionally(caller, request, options, ifRevision);
  const method = kvService.methods.deleteRange;
  return caller.callFor({ method, request, kind: 'session-write', to: 'leader' }, options, toDeleteResult);
}

/** Resolves to true if the key was created, and to false if it already existed. */
export async function putIfMissing(
  caller: Caller,
  key: Bytes,
  value: Bytes,
  options: PutIfMissingOptions,
): Promise<boolean> {
  const { ttlSeconds, lease } = options;
  const put = operation.put(key, value, {
    ...(ttlSeconds !== undefined && { ttlSeconds }),
    ...(lease !== undefined && { lease }),
  });
  return (await new Transaction(caller).if(missing(key)).then(put).commit(toWriteOptions(options))).succeeded;
}

/** Like `putMany`, but the client's later writes to these keys wait until all chunks are written. */
export async function putManyInOrder(
  caller: Caller,
  entries: Iterable<readonly [Bytes, Bytes]>,
  options: PutManyOptions,
): Promise<{ revision: number }> {
  const commit = committerOf({ transaction: () => new Transaction(caller) }, toWriteOptions);
  if (options.chunked !== true) return putMany(commit, entries, options);
  const list = [...entries];
  using reservation = new Reservation(
    caller,
    list.map(([key]) => toBytes(key)),
  );
  return await putMany((...call) => reservation.write(() => commit(...call)), list, options);
}

/**
 * Returns a function that commits operations in an unconditional transaction. `pick` selects the options to pass on.
 */
export function committerOf(
  client: { transaction(): Transaction },
  pick = toCallOptions,
): (operations: readonly Operation[], options: CallOptions) => Promise<TransactionResult> {
  return (operations, options) =>
    client
      .transaction()
      .then(...operations)
      .commit(pick(options));
}
