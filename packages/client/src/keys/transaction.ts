import { kvService, type RequestOp, type TxnRequest, type TxnResponse } from '@quorate/protocol';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import type { UnaryCall } from '../calls/prepared-call.ts';
import { reserveLevelOf } from '../calls/reserve-option.ts';
import type { Comparison } from './compare.ts';
import { type Guarded, notOwner, sendIfHeld, type WriteOptions, writeOptions } from './held.ts';
import { rejectAsUnsupported } from './increment.ts';
import { fromWireRange } from './key-range.ts';
import {
  checkParts,
  type Operation,
  operation,
  type OperationResult,
  toOperationResult,
  toTxnRequest,
} from './operation.ts';
import { addRefusedKey } from './refused-operation.ts';
import { QuorateError } from '../quorate-error.ts';
import { has, isOwn } from '../transport/own-operations.ts';

export type TransactionResult = {
  /** True if all conditions were true and the operations of `then` ran. False if those of `else` ran. */
  readonly succeeded: boolean;
  /** The revision of the store after the transaction. All its changes have this revision. */
  readonly revision: number;
  /** The results of the operations that ran, in order. */
  readonly results: readonly OperationResult[];
};

/**
 * An atomic transaction. If all conditions are true, it runs the operations of `then`, otherwise those of `else`. All
 * its changes have the same revision.
 *
 *     await client.transaction()
 *       .if(compare('lock', 'version', '=', 0))
 *       .then(operation.put('lock', 'mine'))
 *       .else(operation.get('lock'))
 *       .commit();
 *
 * It can have 128 conditions, and 128 operations in each list. It can change each key only once.
 */
export class Transaction {
  readonly #caller: Caller;
  readonly #parts = {
    conditions: [] as Comparison[],
    success: [] as Operation[],
    failure: [] as Operation[],
  };

  /** `QuorateClient.transaction` calls this constructor. */
  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** Adds conditions. Without conditions, the operations of `then` always run. */
  if(...conditions: readonly Comparison[]): this {
    this.#parts.conditions.push(...checkParts('each argument of if()', 'condition', conditions));
    return this;
  }

  /** Adds operations that run if all conditions are true. */
  // The name `then` comes from etcd's clients. Because of that name, JavaScript treats a transaction as a promise:
  // `await transaction`, without `commit`, calls this method with two functions. The check below turns that mistake
  // into an error.
  // oxlint-disable-next-line unicorn/no-thenable
  then(...operations: readonly Operation[]): this {
    if (operations.some((each) => typeof each === 'function')) {
      throw new QuorateError('invalid-argument', 'a transaction is not a promise: await its commit()');
    }
    this.#parts.success.push(...checkParts('each argument of then()', 'operation', operations));
    return this;
  }

  /** Adds operations that run if a condition is false. */
  else(...operations: readonly Operation[]): this {
    this.#parts.failure.push(...checkParts('each argument of else()', 'operation', operations));
    return this;
  }

  /**
   * Runs the transaction. A read-only transaction is retried like any read. A transaction that contains a write rejects
   * with `unknown-outcome` if no answer comes. The call can also reject with `too-many-operations` or `duplicate-key`.
   *
   * With the option `held`:
   *
   * - If the lock or the leadership is lost, neither `then` nor `else` runs, and the call rejects with `not-owner`.
   * - A transaction that writes, and has conditions or `else` operations, is nested in one that checks `held`. This
   *   lowers its limits from 128 to 127 conditions, and to 127 operations in each list.
   */
  async commit<Given>(options: Guarded<WriteOptions, Given> = {} as never): Promise<TransactionResult> {
    writeOptions.check('commit', options, arguments[1]);
    const { request, isRead } = toTxnRequest(this.#parts);
    const { held } = options;
    if (!isRead) return sendTransaction(this.#caller, { request, kind: 'session-write' }, options, held);
    const result = sendTransaction(this.#caller, { request, kind: 'read' }, options);
    return held ? result.then((read) => checkHeld(this.#caller, held, options).then(() => read)) : result;
  }
}

/**
 * Sends a transaction. With `held`, the transaction writes only while that lock or leadership is held.
 *
 * `call.readIn` identifies the cluster history from which the transaction has read. If the cluster has since been
 * restored from a backup, the transaction does not commit. Do not pass both `call.readIn` and `held`: with `held`,
 * `call.readIn` is ignored.
 */
export function sendTransaction(
  caller: Caller,
  call: Pick<UnaryCall<TxnRequest, TxnResponse>, 'request' | 'kind' | 'readIn' | 'attempts'>,
  options: CallOptions,
  held?: Comparison,
): Promise<TransactionResult> {
  const reserveLevel = call.kind === 'read' ? undefined : reserveLevelOf(options);
  const request = reserveLevel === undefined ? call.request : { ...call.request, reserveLevel };
  const answered = held
    ? sendIfHeld(caller, request, held, options)
    : caller.call({ ...call, request, method: kvService.methods.txn, to: 'leader' }, options);
  return answered.then(toTransactionResult, (error: unknown) => {
    addRefusedKey(error, request);
    // A server that does not know Quorate's own operations (increment, and put with a TTL) answers them with
    // `key-not-found`. Report that error as an unsupported operation. The only other cause of `key-not-found` is a put
    // with `keepLease`, so leave the error unchanged if the transaction has such a put.
    if (has(request, isOwn) && !has(request, keepsLease)) rejectAsUnsupported(error);
    throw error;
  });
}

/** Whether a comparison is true now. */
export async function holds(caller: Caller, comparison: Comparison, call: CallOptions): Promise<boolean> {
  // Include a read operation, to make the check linearizable. If the transaction had only comparisons, a member would
  // answer from its local state, which may be stale.
  const read = operation.range(fromWireRange(comparison.wire), { countOnly: true });
  const { request } = toTxnRequest({ conditions: [comparison], success: [read] });
  return (await sendTransaction(caller, { request, kind: 'read' }, call)).succeeded;
}

/**
 * Rejects with `not-owner` if the lock or leadership that `held` refers to has been lost. Use this check for a
 * transaction that has written nothing.
 */
export async function checkHeld(caller: Caller, held: Comparison, call: CallOptions): Promise<void> {
  // Use the root caller, which adds no prefix, because the lock's key may be outside this namespace.
  if (!(await holds(caller.root, caller.pin(held), call))) throw notOwner('the transaction');
}

export function toTransactionResult({ succeeded, header, responses }: TxnResponse): TransactionResult {
  return { succeeded, revision: header?.revision ?? 0, results: responses.map(toOperationResult) };
}

function keepsLease({ request }: RequestOp): boolean {
  return request?.$case === 'requestPut' && request.requestPut.ignoreLease;
}
