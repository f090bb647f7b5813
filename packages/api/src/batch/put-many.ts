import type { PutOutcome } from '@quorate/kv';
import type { PutFailure, PutManyRequest, PutManyResponse } from '@quorate/protocol';
import { ApiError } from '../errors/api-error.ts';
import { headerAt, type Member } from '../member.ts';
import { checkStamp } from '../calls/session-metadata.ts';
import { failureOf, toOperationFailure } from './operation-failure.ts';
import { operationsMax } from './operation-request.ts';

/**
 * Throws `invalid-argument` if there are more than `putsMax` puts, the lists do not match, or a place in the session makes no
 * sense.
 */
export function checkPutMany(request: PutManyRequest, putsMax: number): void {
  const { session, firstIncomplete, keys, values, sequences, nonces } = request;
  if (keys.length > putsMax) {
    const message = `the PUT_MANY of a message may have at most ${operationsMax} puts together`;
    throw new ApiError('invalid-argument', message, 'none');
  }
  if (keys.length === 0 || [values, sequences, nonces].some(({ length }) => length !== keys.length)) {
    const message = 'the lists of a PUT_MANY must have the same length, and must not be empty';
    throw new ApiError('invalid-argument', message, 'none');
  }
  const sequence = sequences.reduce((first, each) => Math.min(first, each));
  checkStamp({ session, sequence, firstIncomplete: Math.min(firstIncomplete, sequence), nonce: 0 });
}

/** Throws the error of a put if it is a fault of the server. */
export function toPutManyResponse(member: Member, outcomes: readonly PutOutcome[]): PutManyResponse {
  const failures: PutFailure[] = [];
  const revisions = outcomes.map((outcome, place) => {
    if (typeof outcome === 'number') return outcome;
    failures.push({ place, failure: toOperationFailure(failureOf(outcome)) });
    return 0;
  });
  return { header: headerAt(member, 0), revisions, failures };
}
