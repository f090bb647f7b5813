import type { PeerEvents, Replica } from '@quorate/replica';
import type { Audience } from './run-observer.ts';

/** Shows the audience the renewals that clients ask of a member. Most of them leave no trace in the log. */
export function observeRenewals({ leases }: Replica, audience: Audience): void {
  const [renew, renewAtOnce] = [leases.renew.bind(leases), leases.renewAtOnce.bind(leases)];
  leases.renew = (id, call) => observed([id], renew(id, call), audience);
  leases.renewAtOnce = (ids, call) => observed(ids, renewAtOnce(ids, call), audience);
}

/** Does the same for forwarded renewals, which may reach the leader after the follower has given them up. */
export function withPeerRenewals(events: PeerEvents, audience: Audience): PeerEvents {
  return {
    ...events,
    asked(from, request) {
      const answer = events.asked(from, request);
      return request.type === 'renew-lease' ? observed([request.id], answer, audience) : answer;
    },
  };
}

/** Returns the same promise, so that the member's steps keep their order. */
function observed<Answer>(
  ids: readonly bigint[],
  answer: Promise<Answer>,
  audience: Audience,
): Promise<Answer> {
  const tell = (): void => {
    for (const id of ids) audience.renewalSeen(id);
  };
  tell();
  answer.then(tell, tell);
  return answer;
}
