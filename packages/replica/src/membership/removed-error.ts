import { advice } from '@quorate/text';
import { formatMemberId, type MemberId } from '@quorate/raft';
import { ReplicaError } from '../replica-error.ts';

/** The error with which a member stops when it learns that it was removed. */
export function removedError(memberId: MemberId): ReplicaError {
  return new ReplicaError(
    'removed',
    advice`member ${formatMemberId(memberId)} was removed from the cluster; to have it back, ${{ kind: 'rejoin' }}`,
  );
}
