import type { Command, IncrementRequest, PutRequest, PutWithTtlRequest, TxnRequest } from '@quorate/protocol';

/** An operation of a transaction that etcd does not have. With a positive `ttl` it may grant `lease`. */
export type OwnOperation = IncrementRequest | PutWithTtlRequest;

/** The cluster version from which on a transaction may have them. */
export const ownOperationsVersion = 3;

const none: readonly OwnOperation[] = [];

/** Those of a command, in both lists of its transactions and of nested ones. */
export function ownOperationsOf(body: Command['body']): readonly OwnOperation[] {
  if (body?.$case !== 'txn' && body?.$case !== 'writeBatch') return none;
  const found: OwnOperation[] = [];
  if (body.$case === 'txn') collect(body.txn, found);
  else {
    for (const { operation } of body.writeBatch.writes) {
      if (operation?.$case === 'txn') collect(operation.txn, found);
    }
  }
  return found;
}

/** The put that follows the grant of the lease. */
export function putOf({ key, value, lease, prevKv, ignoreValue = false }: PutWithTtlRequest): PutRequest {
  return { key, value, lease, prevKv, ignoreValue, ignoreLease: false };
}

function collect({ success, failure }: TxnRequest, found: OwnOperation[]): void {
  for (const operations of [success, failure]) {
    for (const { request } of operations) {
      if (request?.$case === 'requestIncrement') found.push(request.requestIncrement);
      else if (request?.$case === 'requestPutWithTtl') found.push(request.requestPutWithTtl);
      else if (request?.$case === 'requestTxn') collect(request.requestTxn, found);
    }
  }
}
