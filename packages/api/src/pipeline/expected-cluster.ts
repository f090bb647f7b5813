import type { IncomingCall } from '../calls/call-context.ts';
import { ApiError } from '../errors/api-error.ts';
import type { Member } from '../member.ts';

/** The message travels in a header, whose size is limited. */
const sourcesMax = 16;

/**
 * Refuses a call whose metadata `quorate-cluster` has the id of another cluster, in hexadecimal. Clients parse the message, and
 * decide by it whether this cluster has succeeded theirs.
 */
export function checkExpectedCluster(member: Member, caller: Pick<IncomingCall, 'metadata'>): void {
  const expected = caller.metadata('quorate-cluster');
  if (expected === null) return;
  const own = member.status().clusterId.toString(16);
  if (expected === own) return;
  if (!/^[1-9a-f][0-9a-f]{0,15}$/.test(expected)) {
    const form = 'a cluster id in lower-case hexadecimal, without leading zeros';
    throw new ApiError('invalid-argument', `quorate: the metadata quorate-cluster must be ${form}`, 'none');
  }
  const sources = member.restoredFrom?.slice(0, sourcesMax).map((id) => id.toString(16));
  let message = `quorate: the member belongs to cluster ${own}, not to ${expected}`;
  if (sources !== undefined) message += '; it was restored';
  if (sources !== undefined && sources.length > 0) message += ` from ${sources.join(', ')}`;
  throw new ApiError('unavailable', message, 'none');
}
