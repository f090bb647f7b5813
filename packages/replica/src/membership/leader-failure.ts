import type { PeerCallError } from '../peers/peer-call.ts';
import { ReplicaError, type ReplicaErrorCode, replicaErrorCodes } from '../replica-error.ts';

/**
 * Translates a failed call to the leader into the error of the requested operation. The code `not-leader` means that
 * the operation has not begun, and can be retried at another member.
 */
export function leaderFailure(error: PeerCallError): ReplicaError {
  switch (error.code) {
    case 'refused': {
      const { code, message } = error.refusal ?? { code: '', message: error.message };
      const known = replicaErrorCodes.find((candidate): candidate is ReplicaErrorCode => candidate === code);
      // The code `stopped` means that the leader has not begun the operation. Assume the same for an unknown code (one
      // that is not in `replicaErrorCodes`). In both cases, report `not-leader` so that the caller can retry.
      if (known === 'stopped' || known === undefined) {
        return new ReplicaError('not-leader', message);
      }
      return new ReplicaError(known, message);
    }
    case 'overloaded':
    case 'too-large':
      return new ReplicaError('overloaded', error.message);
    case 'cancelled':
      return new ReplicaError('cancelled', error.message);
    // `not-connected` can occur just after a start: this member may learn who leads before it has a connection to that
    // leader.
    case 'not-connected':
      return new ReplicaError('not-leader', error.message);
    case 'lost':
    case 'timed-out':
      return new ReplicaError('unknown-outcome', `the leader did not answer: ${error.message}`);
  }
}
