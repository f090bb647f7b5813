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
      // A leader that is stopping has not begun the operation, so the caller may retry. The same is assumed if the
      // refusal's code is not that of a ReplicaError.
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
    // A member that has just started may know the leader before it is connected to it.
    case 'not-connected':
    case 'unreachable':
      return new ReplicaError('not-leader', error.message);
    case 'lost':
    case 'timed-out':
      return new ReplicaError('unknown-outcome', `the leader did not answer: ${error.message}`);
  }
}
