// The operation PUT_MANY: puts that share a request and a log entry, but succeed or fail independently.
import type { PutOutcome } from '@quorate/kv';
import { type PutFailure, type PutManyRequest, PutManyResponse } from '@quorate/protocol';
import type { CallContext } from '../calls/call-context.ts';
import { tellHistoryId } from '../calls/history-metadata.ts';
import { stampOf } from '../calls/session-metadata.ts';
import { ApiError } from '../errors/api-error.ts';
import { execute } from '../execute.ts';
import { put } from '../kv/kv-methods.ts';
import { headerAt } from '../member.ts';
import { type BatchParts, operationsMax, toOperationFailure } from './batch-parts.ts';

/**
 * Throws `invalid-argument` if there are more than `putsMax` puts, the lists do not match, or a sequence number is
 * invalid.
 */
export function checkPuts(request: PutManyRequest, putsMax: number): void {
  const { keys, values, sequences, nonces, predecessors } = request;
  if (keys.length > putsMax) {
    const message = `the PUT_MANY of a message may have at most ${operationsMax} puts together`;
    throw new ApiError('invalid-argument', message, 'none');
  }
  if (
    keys.length === 0 ||
    [values, sequences, nonces, predecessors?.sequences ?? keys].some(({ length }) => length !== keys.length)
  ) {
    const message = 'the lists of a PUT_MANY must have the same length, and must not be empty';
    throw new ApiError('invalid-argument', message, 'none');
  }
  if (predecessors?.sequences.some((each, index) => each >= (sequences[index] as number)) === true)
    throw new ApiError('invalid-argument', 'the predecessor of a put must be an earlier write', 'none');
  stampOf(request, { sequence: sequences.reduce((first, each) => Math.min(first, each)), nonce: 0 });
}

/** Runs the pipeline's steps once for all puts, and counts each put as one call. Returns the encoded response. */
export async function executePuts(
  { member, pipeline }: BatchParts,
  request: PutManyRequest,
  context: CallContext,
): Promise<Uint8Array> {
  const { keys } = request;
  let outcomes: readonly PutOutcome[];
  try {
    pipeline.admit(put);
    ({ outcomes } = await execute(member, { $case: 'putMany', putMany: request }, context));
  } catch (error) {
    const failure = pipeline.translate(put, error);
    pipeline.count(put, failure, context, keys.length);
    // Puts that had no effect share one audit line, like a transaction, because not every key caused the failure.
    const puts = pipeline.isAudited ? keys.map((key) => ({ key })) : [];
    for (const each of failure.outcome === 'unknown' ? puts : [puts])
      pipeline.audit(put, context, each, failure.status);
    throw failure;
  }
  const failures: PutFailure[] = [];
  const revisions = outcomes.map((outcome, index) => {
    const failure = typeof outcome === 'number' ? null : pipeline.translate(put, outcome);
    if (pipeline.isAudited) {
      const response = failure === null ? { header: { revision: outcome } } : undefined;
      pipeline.audit(put, context, { key: keys[index] }, failure?.status ?? 'ok', response);
    }
    if (failure === null) return outcome as number;
    pipeline.count(put, failure, context, 1);
    failures.push({ place: index, failure: toOperationFailure(failure) });
    return 0;
  });
  pipeline.count(put, null, context, keys.length - failures.length);
  const response = { header: headerAt(member, 0), revisions, failures };
  return PutManyResponse.encode(tellHistoryId(member, context, response)).finish();
}
