import type { MemberId, RaftStatus } from '@quorate/raft';

/**
 * Chooses the member to which a leader transfers leadership. Only candidates that are active and are not being sent a
 * snapshot qualify. Of those, the one with the most replicated entries (`match`) wins, because it is ready soonest
 * (dissertation, section 3.10). The lowest id breaks a tie. Returns null if no candidate qualifies.
 */
export function chooseSuccessor(
  { peers }: Pick<RaftStatus, 'peers'>,
  candidates: readonly MemberId[],
  isActive: (id: MemberId) => boolean,
): MemberId | null {
  let best: (typeof peers)[number] | null = null;
  for (const peer of peers) {
    const mayLead = candidates.includes(peer.id) && isActive(peer.id) && peer.state !== 'snapshot';
    if (mayLead && (best === null || peer.match > best.match)) {
      best = peer;
    }
  }
  return best?.id ?? null;
}
