import { isQuorum, type MemberId, type RaftStatus } from '@quorate/raft';
import type { Condition } from '../peers/peer-call.ts';

/** A delay below this is never a reason to hand over, in milliseconds. */
export const slowMinMs = 50;
/** A member is far behind another if its delay is this many times as long. */
const farFactor = 4;
/** The most committed entries that a successor may lack, because the leader takes no writes until it has them. */
const lagMaxEntries = 1000;

/** What is wrong with this member, and by how many milliseconds it delays a request. */
export type Impairment = {
  readonly reason: 'hung-disk' | 'slow-disk' | 'slow-event-loop';
  readonly delayMs: number;
};

export type HandoverReason = Impairment['reason'] | 'priority';

/** The answers of the other voters. */
export type Conditions = ReadonlyMap<MemberId, Condition>;

type Leader = Pick<RaftStatus, 'configuration' | 'peers' | 'commit'>;

/**
 * Whether a quorum without this member is far quicker than `delayMs`. If not, another leader would have to wait for
 * this member too.
 */
export function isFarBehindQuorum(
  configuration: RaftStatus['configuration'],
  delayMs: number,
  conditions: Conditions,
): boolean {
  return isQuorum(configuration, (id) => isFarBehind(delayMs, conditions.get(id)?.delayMs ?? Infinity));
}

/**
 * The voter that should lead instead of an unhealthy leader, or null. A hung disk is worse than a needless handover.
 */
export function healthySuccessor(
  leader: Leader,
  impairment: Impairment,
  conditions: Conditions,
): MemberId | null {
  if (!isFarBehindQuorum(leader.configuration, impairment.delayMs, conditions)) return null;
  const isWell = (peer: Condition): boolean => isFarBehind(impairment.delayMs, peer.delayMs);
  const isWilling = (peer: Condition): boolean => isWell(peer) && !peer.declines;
  if (impairment.reason !== 'hung-disk') return best(leader, conditions, isWilling);
  const among = (peers: Leader['peers']): MemberId | null =>
    best({ ...leader, peers }, conditions, isWilling) ?? best({ ...leader, peers }, conditions, isWell);
  // Committed entries may be only on the hung disk, so a voter that lacks some may never catch up.
  return among(leader.peers.filter(({ match }) => match >= leader.commit)) ?? among(leader.peers);
}

/** A voter with a higher priority than the leader's that would not have to hand over leadership at once, or null. */
export function preferredSuccessor(leader: Leader, own: Condition, conditions: Conditions): MemberId | null {
  return best(
    leader,
    conditions,
    (peer) => peer.priority > own.priority && !peer.declines && !isFarBehind(peer.delayMs, own.delayMs),
  );
}

function isFarBehind(delayMs: number, otherMs: number): boolean {
  return delayMs >= slowMinMs && delayMs >= farFactor * otherMs;
}

/** Among the voters that fit and are up to date, the one with the highest priority, and then the quickest. */
function best(leader: Leader, conditions: Conditions, fits: (peer: Condition) => boolean): MemberId | null {
  const candidates = leader.peers.flatMap(({ id, state, match }) => {
    const condition = conditions.get(id);
    const isReady = state === 'replicate' && match + lagMaxEntries >= leader.commit;
    const mayLead = isReady && leader.configuration.voters.includes(id);
    return mayLead && condition !== undefined && fits(condition) ? [{ id, ...condition }] : [];
  });
  return candidates.sort((a, b) => b.priority - a.priority || a.delayMs - b.delayMs)[0]?.id ?? null;
}
