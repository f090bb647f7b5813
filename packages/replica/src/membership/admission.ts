import type { MemberId } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { MembershipChange, MembershipOutcome } from '../peers/membership-change.ts';

/** The request of a process without usable data to become a new member. */
export type Admission = {
  readonly name: string;
  readonly peerUrl: string;
  /**
   * The id of the member that the new member replaces, because that member has lost its data. Null if no member is
   * replaced. The request names the old member by id, and not only by `peerUrl`, because the new member takes over that
   * URL. With the URL alone, a delayed duplicate of the request would remove the new member.
   */
  readonly replaces: MemberId | null;
  /**
   * Whether the new member is promoted to a voter once it has caught up. False if the replaced member is a learner
   * that was not waiting for promotion.
   */
  readonly becomesVoter: boolean;
};

type Admitting = {
  changeMembership(changes: readonly MembershipChange[], call: Call): Promise<MembershipOutcome>;
};

/**
 * Adds the new member, and in the same change removes the member `replaces`, if there is one. Resolves with the new
 * member's id once the change is committed.
 */
export async function admit(member: Admitting, admission: Admission, call: Call): Promise<MemberId | null> {
  const { name, peerUrl, replaces: id, becomesVoter } = admission;
  const addition = { kind: 'add', name, peerUrls: [peerUrl], becomesVoter } as const;
  const changes = id === null ? [addition] : [{ kind: 'remove', id } as const, addition];
  return (await member.changeMembership(changes, call)).added[0] ?? null;
}
