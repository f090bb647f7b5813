import { type CommandBody, type Store, toKey } from '@quorate/kv';
import type { StoreOperation, StoreResult } from '@quorate/kv/testing';
import type { PutWithTtl, RequestOp } from '@quorate/protocol';
import { hasChanged } from '../linearizability/store-model.ts';
import type { Answer } from '../workload/call.ts';
import { toOperation, toResult } from '../workload/call-translation.ts';

/** A change of the store that is in no history of a client. */
export type UnrecordedOperation = { readonly operation: StoreOperation; readonly result: StoreResult };

/** The prefixes of keys that only clients with leases, locks, permissions, jobs, counters, typed values, quotas and `transact` use, and the operator of an old cluster. They record no history. */
const unrecordedPrefixes: readonly string[] = [
  'leased/',
  'locks/',
  'access/',
  'schedule/',
  'counters/',
  'typed/',
  'apps/',
  'old/',
  'tenants/',
];

/** The keys of the lease that a command ends. */
export function keysAtStake(store: Store, body: CommandBody): readonly string[] {
  if (body.$case !== 'leaseRevoke') return [];
  return [...(store.lease(body.leaseRevoke.id)?.keys ?? [])].toSorted();
}

/**
 * Finds the unrecorded change of a command in the log: a write of a client without a history, or the end of a lease,
 * which deletes its keys in one revision. Null if the command is in a history or changed nothing.
 */
export function unrecordedOperation(
  body: CommandBody,
  answer: Answer,
  endedKeys: readonly string[],
): UnrecordedOperation | null {
  switch (body.$case) {
    case 'leaseRevoke': {
      if (answer.kind !== 'command' || answer.response.$case !== 'leaseRevoke' || endedKeys.length === 0)
        return null;
      const revision = answer.response.leaseRevoke.header?.revision ?? 0;
      return endOfLease(endedKeys, revision);
    }
    case 'put':
      return isUnrecorded(body.put.key) ? changing(body, answer) : null;
    case 'putWithTtl':
      return putUnderNewLease(body.putWithTtl, answer);
    case 'txn': {
      const keys = [...body.txn.success, ...body.txn.failure].flatMap(keyChangedBy);
      return keys.length > 0 && keys.every(isUnrecorded) ? changing(body, answer) : null;
    }
    case 'deleteRange':
      return isUnrecorded(body.deleteRange.key) ? changing(body, answer) : null;
    case 'compaction':
    case 'leaseGrant':
    case 'leaseCheckpoint':
    case 'expireLeases':
    case 'publishMember':
    case 'openSession':
    case 'closeSession':
    case 'advanceSessionClock':
    case 'raiseVersion':
    case 'switchNilext':
    case 'startTerm':
    case 'reportStale':
    case 'quotaChange':
    case 'markTimes':
    case 'authChange':
    case 'writeBatch':
    case 'putMany':
    case 'alarm':
      return null;
  }
}

function changing(body: CommandBody, answer: Answer): UnrecordedOperation | null {
  const result = toResult(answer);
  return result !== null && hasChanged(result)
    ? { operation: toOperation({ kind: 'command', body }), result }
    : null;
}

/** Translates the command to a put, because the model has no leases. */
function putUnderNewLease({ put }: PutWithTtl, answer: Answer): UnrecordedOperation | null {
  if (put === undefined || !isUnrecorded(put.key)) return null;
  if (answer.kind !== 'command' || answer.response.$case !== 'putWithTtl') return null;
  const { putWithTtl: response } = answer.response;
  return changing({ $case: 'put', put }, { kind: 'command', response: { $case: 'put', put: response } });
}

function endOfLease(keys: readonly string[], revision: number): UnrecordedOperation {
  const success = keys.map((key) => ({
    type: 'delete' as const,
    range: { type: 'key' as const, key },
    previous: false,
  }));
  const results = keys.map(() => ({ type: 'delete' as const, revision: null, deleted: 1, previous: [] }));
  return {
    operation: { type: 'transaction', compares: [], success, failure: [] },
    result: { type: 'transaction', revision, succeeded: true, results },
  };
}

function keyChangedBy({ request }: RequestOp): readonly Uint8Array[] {
  switch (request?.$case) {
    case 'requestPut':
      return [request.requestPut.key];
    case 'requestIncrement':
      return [request.requestIncrement.key];
    case 'requestPutWithTtl':
      return [request.requestPutWithTtl.key];
    case 'requestDeleteRange':
      return [request.requestDeleteRange.key];
    case 'requestTxn':
      return [...request.requestTxn.success, ...request.requestTxn.failure].flatMap(keyChangedBy);
    case 'requestRange':
    case undefined:
      return [];
  }
}

function isUnrecorded(key: Uint8Array): boolean {
  return unrecordedPrefixes.some((prefix) => toKey(key).startsWith(prefix));
}
