import type { RequestOp, TxnRequest } from './generated/etcdserverpb/kv.ts';

/**
 * All operations of a transaction: those of `success`, and then those of `failure`. An inner transaction is followed by its own.
 * A refusal names an operation by its index in this list.
 */
export function operationsOf({ success, failure }: TxnRequest): RequestOp['request'][] {
  return [...success, ...failure].flatMap(({ request }) =>
    request?.$case === 'requestTxn' ? [request, ...operationsOf(request.requestTxn)] : [request],
  );
}
