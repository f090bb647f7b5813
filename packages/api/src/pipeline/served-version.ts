import { type Call, ReplicaError } from '@quorate/replica';
import { ApiError } from '../errors/api-error.ts';
import type { Member } from '../member.ts';

/**
 * Waits until the member has applied a cluster version at which it serves. The member may only be behind, or its
 * cluster may be new or have old data. If other members prevent the raise, this rejects at once with `unavailable`, and
 * names them. Also rejects with a ReplicaError.
 */
export async function awaitServedVersion(
  member: Pick<Member, 'clusterVersion' | 'linearize'>,
  call: Call,
): Promise<void> {
  const { clusterVersion } = member;
  if (!clusterVersion.isServed && clusterVersion.obstacle === null) {
    try {
      await member.linearize(call, () => []);
      await clusterVersion.raiseBeforeServing(call);
    } catch (error) {
      if (!(error instanceof ReplicaError)) throw error;
      // The raise may still take effect, but the caller's request has none.
      if (error.code === 'unknown-outcome') throw unavailable(error.message);
      if (error.code !== 'cannot-raise-version') throw error;
    }
  }
  if (!clusterVersion.isServed)
    throw unavailable(clusterVersion.obstacle ?? 'the cluster version is being raised');
}

function unavailable(reason: string): ApiError {
  return new ApiError('unavailable', `quorate: ${reason}`, 'none');
}
