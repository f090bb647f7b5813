// The requests of a lock, for tests that give the checkers a log of their own.
import type { CommandBody } from '@quorate/kv';
import {
  Compare,
  Compare_CompareResult as Result,
  Compare_CompareTarget as Target,
  PutRequest,
  type RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  type RequestOp,
} from '@quorate/protocol';
import { guardedKey, lockName } from '../workload/lock-record.ts';
import { deleteOperation, getOperation, putOperation, rangeRequest, toBytes } from '../workload/requests.ts';

export function lockKey(lease: bigint): string {
  return `${lockName}/${lease.toString(16)}`;
}

/** Reads the first key, whose client holds the lock and leads. */
export function firstInQueue(): RangeRequest {
  return rangeRequest({
    key: toBytes(`${lockName}/`),
    rangeEnd: toBytes(`${lockName}0`),
    sortTarget: SortTarget.CREATE,
    sortOrder: SortOrder.ASCEND,
    limit: 1,
  });
}

/** Creates the key of a lease at the end of the queue, or reads it if it exists. */
export function enterQueue(lease: bigint): CommandBody {
  const key = lockKey(lease);
  const put = PutRequest.create({ key: toBytes(key), lease });
  return ifCreatedAt(key, 0, { request: { $case: 'requestPut', requestPut: put } }, [getOperation(key)]);
}

/** Deletes a key from the queue. */
export function leaveQueue(lease: bigint, token: number): CommandBody {
  const key = lockKey(lease);
  return ifCreatedAt(key, token, deleteOperation(key), []);
}

/** Changes the value of the client's own key, which others read as the leader's value. */
export function proclaim(lease: bigint, token: number, value: string): CommandBody {
  const key = lockKey(lease);
  const put = PutRequest.create({ key: toBytes(key), value: toBytes(value), lease });
  return ifCreatedAt(key, token, { request: { $case: 'requestPut', requestPut: put } }, []);
}

/** Writes the guarded key if the client still holds the lock with this token. */
export function actFenced(lease: bigint, token: number, value: string): CommandBody {
  return ifCreatedAt(lockKey(lease), token, putOperation(guardedKey, value), []);
}

export function guardedValue(lease: bigint, token: number, act: string): string {
  return `${lockKey(lease)} ${token} ${act}`;
}

function ifCreatedAt(
  key: string,
  createRevision: number,
  success: RequestOp,
  failure: readonly RequestOp[],
): CommandBody {
  const compare = Compare.create({
    key: toBytes(key),
    target: Target.CREATE,
    result: Result.EQUAL,
    targetUnion: { $case: 'createRevision', createRevision },
  });
  return { $case: 'txn', txn: { compare: [compare], success: [success], failure: [...failure] } };
}
