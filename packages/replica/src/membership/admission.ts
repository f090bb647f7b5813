import type { MemberId } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { MembershipChange, MembershipOutcome } from '../peers/membership-change.ts';

/** The request of a process without usable data to become a new member. */
export type Admission = {
  readonly name: string;
  readonly peerUrl: string;
  /**
   * The id of the member at this URL whose data is lost, and which the new member replaces. Null if there is none. With
   * only the URL to go by, a delayed duplicate of this request would remove the new member.
   */
  readonly replaces: MemberId | null;
  /**
   * Whether the new member gets a vote once it has caught up. False if it replaces a learner that was not meant to
   * vote.
   */
  readonly becomesVoter: boolean;
};

type Admitting = {
  changeMembership(changes: readonly MembershipChange[], call: Call): Promise<MembershipOutcome>;
};

/** Removes the old member and adds the new one in one change. Resolves with the new id when a majority has committed it. */
export async function admit(member: Admitting, admission: Admission, call: Call): Promise<MemberId | null> {
  const { name, peerUrl, replaces: id, becomesVoter } = admission;
  const addition = { kind: 'add', name, peerUrls: [peerUrl], becomesVoter } as const;
  const changes = id === null ? [addition] : [{ kind: 'remove', id } as const, addition];
  return (await member.changeMembership(changes, call)).added[0] ?? null;
}
