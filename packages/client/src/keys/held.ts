/**
 * Implements the option `held`, which turns a write into a transaction. The transaction's condition is that the caller
 * still holds a lock or is still the leader of an election.
 */
import { kvService, type TxnRequest, type TxnResponse } from '@quorate/protocol';
import { type CallOptions, callNames } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { type NameList, OptionNames } from '../options/option-names.ts';
import { describeType, QuorateError } from '../quorate-error.ts';
import { type Comparison, isComparison } from './compare.ts';

/** The option `held`, which all writes accept, including those of a `Tx`. */
export type HeldOptions = {
  /**
   * Makes the write conditional: the caller must still own a lock, the leadership of an election, or a run of a job.
   * Pass the `held` property of the lock, leadership or run. If the ownership is lost, nothing is written, and the call
   * rejects with `not-owner`. To write without a condition, leave the option out: `undefined` is refused.
   *
   * A call with this option also takes the whole argument of a lock's, a leader's or a job's function as its options.
   */
  readonly held?: Comparison;
};

/** The options of every call that writes keys. */
export type WriteOptions = CallOptions & HeldOptions;

/**
 * `Options`, in which `held` and `ifRevision` must not be undefined if the argument has them. An optional property alone
 * allows that. The compiler infers `Given` from the argument through the first branch, which is never taken: as a part
 * of the result, `Given` would let misspelt options pass.
 */
export type Guarded<Options, Given> = Options &
  ([Given] extends [never]
    ? Given
    : Defined<Given, { held: Comparison }> & Defined<Given, { ifRevision: number }>);

type Defined<Given, Guard> = [Given] extends [Record<keyof Guard, unknown>] ? Guard : unknown;

export const heldNames: NameList<HeldOptions> = {
  held: {
    findNestedProblem: (where, path, value) =>
      isComparison(value)
        ? null
        : `${where}: ${path} must be the \`held\` of a lock or a leadership, got ${describeType(value)}. ` +
          'To write without a condition, leave the option out.',
  },
};

export const writeNames: NameList<WriteOptions> = { ...heldNames, ...callNames };

/** The valid option names of a write that takes only the common options. */
export const writeOptions = new OptionNames<WriteOptions>(writeNames);

/** Keeps only `timeoutMs`, `signal` and `held`, for passing on to an inner write. */
export function toWriteOptions({ timeoutMs, signal, held }: WriteOptions): WriteOptions {
  return { ...(timeoutMs === undefined ? {} : { timeoutMs }), signal, ...(held && { held }) };
}

/**
 * Sends the write transaction `plain` with `held` as an extra condition. Resolves to the answer that `plain` alone
 * would have got. Rejects with `not-owner` if the condition `held` is false.
 *
 * The check and the write are one request. This function calls `caller.write` before any `await`. So the client queues
 * the request in call order with its other writes. The client session deduplicates retries of the request, as for any
 * write.
 */
export async function sendIfHeld(
  caller: Caller,
  plain: TxnRequest,
  held: Comparison,
  options: CallOptions,
): Promise<TxnResponse> {
  // A failed transaction does not report which condition was false. So if `plain` has conditions or an `else` list of
  // its own, make `plain` an inner transaction. The outer transaction then fails only if `held` is false.
  const isNested = plain.compare.length + plain.failure.length > 0;
  const request: TxnRequest = {
    compare: [held.wire],
    success: isNested ? [{ request: { $case: 'requestTxn', requestTxn: plain } }] : plain.success,
    failure: [],
    // Only the level of the outermost transaction counts.
    reserveLevel: plain.reserveLevel,
  };
  const answer = await caller.write(kvService.methods.txn, request, options).catch((error: unknown) => {
    // When `plain` is nested, the server counts `plain` itself as operation 0, and numbers the operations inside it
    // from 1. Subtract 1, so that the index is the same as without nesting.
    if (isNested && error instanceof QuorateError && error.operationIndex)
      Object.assign(error, { operationIndex: error.operationIndex - 1 });
    throw error;
  });
  if (!answer.succeeded) throw notOwner('the request');
  if (!isNested) return answer;
  const inner = answer.responses[0]?.response;
  if (inner?.$case !== 'responseTxn') throw lacksResult();
  return { ...inner.responseTxn, header: answer.header };
}

export function notOwner(what: string): QuorateError {
  return new QuorateError('not-owner', `${what} had no effect, because its lock or leadership is lost`);
}

export function lacksResult(): QuorateError {
  return new QuorateError('server-error', 'the answer lacks the result of an operation', {
    outcome: 'unknown',
  });
}
