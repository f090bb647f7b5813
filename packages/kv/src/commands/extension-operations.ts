import type { Command, IncrementRequest, PutRequest, PutWithTtlRequest, TxnRequest } from '@quorate/protocol';

/** An operation of a transaction that extends etcd's API. With a positive `ttl` it may grant `lease`. */
export type ExtensionOperation = IncrementRequest | PutWithTtlRequest;

/** The first cluster version that allows extension operations. */
export const extensionOperationsVersion = 3;

const none: readonly ExtensionOperation[] = [];

/** The extension operations of a command, from both branches of its transactions, including nested ones. */
export function extensionOperationsOf(body: Command['body']): readonly ExtensionOperation[] {
  if (body?.$case !== 'txn' && body?.$case !== 'writeBatch') return none;
  const found: ExtensionOperation[] = [];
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

function collect({ success, failure }: TxnRequest, found: ExtensionOperation[]): void {
  for (const operations of [success, failure]) {
    for (const { request } of operations) {
      if (request?.$case === 'requestIncrement') found.push(request.requestIncrement);
      else if (request?.$case === 'requestPutWithTtl') found.push(request.requestPutWithTtl);
      else if (request?.$case === 'requestTxn') collect(request.requestTxn, found);
    }
  }
}
