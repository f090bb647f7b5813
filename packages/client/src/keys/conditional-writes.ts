/**
 * Puts and deletions with `held` or `ifRevision`. If the condition is true, they have the same results and errors as
 * unconditional writes.
 */
import type { DeleteRangeRequest, RequestOp } from '@quorate/protocol';
import type { Bytes } from '../bytes.ts';
import { type CallOptions, toCallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { withSharedLimit } from '../calls/prepared-call.ts';
import { isGiven } from '../options/option-names.ts';
import { QuorateError, withUnknownOutcome } from '../quorate-error.ts';
import { withJson } from '../with-json.ts';
import { lacksResult, type WriteOptions } from './held.ts';
import { hasRevision, staleRevision } from './if-revision.ts';
import type { KeyValue } from './key-value.ts';
import {
  type DeleteResult,
  type ExpiringPutOptions,
  operation,
  type PutOptions,
  type PutResult,
  toExpiringPut,
  toPutRequest,
} from './operation.ts';
import { readPage } from './read-page.ts';
import type { RangePage } from './read-options.ts';
import { sendTransaction, type TransactionResult } from './transaction.ts';

/**
 * Limits the total size of the values that a client is reading back at the same time.
 *
 * A conditional put with a TTL reads its key back in the same transaction, to learn the new lease. Only a read that
 * includes the value returns the lease. A member stores the answer for retries, also on disk, and keeps no answer above
 * 64 KiB. Beyond this limit, a put reads its lease with a second request, which costs a round trip and can fail.
 */
const readBackMaxBytes = 60 * 1024;
/** A value up to this size is always read back, and does not count toward `readBackMaxBytes`. */
const smallMaxBytes = 1024;
const readBackBytes = new WeakMap<Caller['sender'], number>();

export async function putConditionally(
  caller: Caller,
  key: Bytes,
  value: Bytes,
  put: PutOptions & ExpiringPutOptions,
  options: WriteOptions,
  ifRevision: number | undefined,
): Promise<PutResult> {
  const { ttlSeconds } = put;
  const expiring = isGiven(ttlSeconds) ? toExpiringPut(key, value, ttlSeconds, put) : null;
  using readBack = reserveReadBack(caller, expiring?.value.length ?? 0);
  // For a large value, the transaction still reads the key, with `keysOnly`. A user without read permission is then
  // refused before the write.
  const isLarge = readBack === null;
  const operations: RequestOp['request'][] =
    expiring === null
      ? [{ $case: 'requestPut', requestPut: toPutRequest(key, value, put) }]
      : [
          { $case: 'requestPutWithTtl', requestPutWithTtl: expiring },
          operation.range({ key }, { keysOnly: isLarge }).wire.request,
        ];
  const shared = isLarge ? withSharedLimit(toCallOptions(options), caller.settings) : null;
  const { revision, results } = await send(caller, operations, options, key, ifRevision);
  const [written, read] = results;
  if (written?.kind !== 'put') throw lacksResult();
  const entry = read?.kind === 'range' ? read.items[0] : undefined;
  const lease = entry && shared ? await readLease(caller, entry, shared) : (entry?.lease ?? 0n);
  return withJson({ revision, previous: written.previous, lease });
}

/** Reserves `valueBytes` of `readBackMaxBytes` until the result is disposed of. Returns null if they do not fit. */
function reserveReadBack({ sender }: Caller, valueBytes: number): Disposable | null {
  const bytes = valueBytes > smallMaxBytes ? valueBytes : 0;
  const current = (): number => readBackBytes.get(sender) ?? 0;
  if (current() + bytes > readBackMaxBytes) return null;
  readBackBytes.set(sender, current() + bytes);
  return { [Symbol.dispose]: () => void readBackBytes.set(sender, current() - bytes) };
}

/**
 * Reads the lease that a key had at `modRevision`. The put has taken effect, so no error has the outcome `none`,
 * and the caller's signal no longer cancels the call.
 */
async function readLease(
  caller: Caller,
  { key, modRevision }: KeyValue,
  shared: CallOptions,
): Promise<bigint> {
  // Use the root caller: a closing namespace waits for this call, but would refuse the call's second request.
  const read = (revision: number): Promise<RangePage> =>
    readPage(caller.root, { key: caller.wholeKey(key) }, { ...shared, signal: undefined, revision });
  try {
    const { items } = await read(modRevision).catch((error: unknown) => {
      // If the revision was compacted, read the current one: a compaction keeps the latest version of each key.
      if (error instanceof QuorateError && error.code === 'compacted') return read(0);
      throw error;
    });
    if (items[0]?.modRevision === modRevision) return items[0].lease;
  } catch (error) {
    throw withUnknownOutcome(error);
  }
  const message = 'the put has taken effect, but the key was changed and compacted before its lease was read';
  throw new QuorateError('answer-lost', message, { outcome: 'unknown' });
}

export async function deleteConditionally(
  caller: Caller,
  requestDeleteRange: DeleteRangeRequest,
  options: WriteOptions,
  ifRevision?: number,
): Promise<DeleteResult> {
  const operations = [{ $case: 'requestDeleteRange', requestDeleteRange }] as const;
  const { revision, results } = await send(caller, operations, options, requestDeleteRange.key, ifRevision);
  const [deletion] = results;
  if (deletion?.kind !== 'delete') throw lacksResult();
  return { revision, deleted: deletion.deleted, previous: deletion.previous };
}

async function send(
  caller: Caller,
  operations: readonly RequestOp['request'][],
  options: WriteOptions,
  key: Bytes,
  ifRevision: number | undefined,
): Promise<TransactionResult> {
  const request = {
    compare: isGiven(ifRevision) ? [hasRevision(key, ifRevision).wire] : [],
    success: operations.map((each) => ({ request: each })),
    failure: [],
  };
  try {
    const result = await sendTransaction(caller, { request, kind: 'session-write' }, options, options.held);
    if (result.succeeded) return result;
    throw staleRevision(ifRevision ?? 0);
  } catch (error) {
    // Drop `operationIndex`, because the program made a single write, not a transaction.
    if (error instanceof QuorateError) Reflect.deleteProperty(error, 'operationIndex');
    throw error;
  }
}
