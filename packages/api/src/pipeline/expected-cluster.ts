import type { IncomingCall } from '../calls/call-context.ts';
import { historyIdKey } from '../calls/history-metadata.ts';
import { ApiError } from '../errors/api-error.ts';
import type { Member } from '../member.ts';

/** The message travels in a header, whose size is limited. */
const sourcesMax = 16;

/**
 * Refuses a call whose metadata `quorate-cluster` names another cluster, or whose `quorate-history` names another
 * timeline of this cluster. Clients parse the error message to decide whether this timeline is a successor of theirs.
 */
export function checkExpectedCluster(member: Member, caller: Pick<IncomingCall, 'metadata'>): void {
  const cluster = caller.metadata('quorate-cluster');
  if (cluster === null) return;
  const history = caller.metadata(historyIdKey);
  const namesTimeline = history !== null && history !== '0';
  const { clusterId, historyId, leader } = member.status();
  const isSameCluster = cluster === clusterId.toString(16);
  if (isSameCluster && (!namesTimeline || history === historyId?.toString(16))) return;
  checkId('quorate-cluster', cluster, 'a cluster id');
  if (namesTimeline) checkId(historyIdKey, history, '0 or a history id');
  if (isSameCluster && historyId === undefined) {
    // The member may only be lagging. But a cluster that was bootstrapped a second time has no history id at first
    // either, and would accept the write.
    const message = `quorate: the member knows no history id, and the request is for history ${history}; it is starting or catching up, or belongs to another history with a cluster version below 5`;
    throw new ApiError('unavailable', message, 'none');
  }
  // Clients that do not ask for the history id cannot parse a message that contains it.
  const own = describe(clusterId.toString(16), history === null ? undefined : historyId?.toString(16));
  const expected = describe(cluster, namesTimeline ? history : undefined);
  const origin = describeOrigin(member.restoredFrom, isSameCluster, leader !== null);
  const message = `quorate: the member belongs to cluster ${own}, not to ${expected}${origin}`;
  throw new ApiError('unavailable', message, 'none');
}

function checkId(key: string, text: string, what: string): void {
  if (/^[1-9a-f][0-9a-f]{0,15}$/.test(text)) return;
  const message = `quorate: the metadata ${key} must be ${what} in lower-case hexadecimal, without leading zeros`;
  throw new ApiError('invalid-argument', message, 'none');
}

function describe(cluster: string, history: string | undefined): string {
  return history === undefined ? cluster : `${cluster} with history ${history}`;
}

function describeOrigin(
  sources: readonly bigint[] | null,
  isSameCluster: boolean,
  hasLeader: boolean,
): string {
  if (sources === null)
    return isSameCluster ? '; the cluster was bootstrapped twice, as when it starts without its data' : '';
  // Two restores of the same backup cannot be ordered. A member that is left over from the first restore has no leader,
  // and must not attract clients, because they would never switch back.
  if (isSameCluster && !hasLeader) return '; it is of another restore, and has no leader';
  const ids = sources.slice(0, sourcesMax).map((id) => id.toString(16));
  return ids.length === 0 ? '; it was restored' : `; it was restored from ${ids.join(', ')}`;
}
