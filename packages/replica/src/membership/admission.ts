import type { MemberId } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { MembershipChange, MembershipOutcome } from '../peers/membership-change.ts';

/** A request to join the cluster as a new member. It comes from a process that has no usable data. */
export type Admission = {
  readonly name: string;
  readonly peerUrl: string;
  /**
   * The id of an old member that has lost its data and is to be replaced. Null if no member is replaced.
   *
   * `peerUrl` is not enough to identify the old member, because the new member takes over that URL. With the URL alone,
   * a delayed duplicate of the request would remove the new member.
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
 * Adds the new member. If `admission.replaces` is not null, the same membership change removes the member with that id.
 * Resolves with the new member's id once the change is committed.
 */
export async function admit(member: Admitting, admission: Admission, call: Call): Promise<MemberId | null> {
  const { name, peerUrl, replaces: id, becomesVoter } = admission;
  const addition = { kind: 'add', name, peerUrls: [peerUrl], becomesVoter } as const;
  const changes = id === null ? [addition] : [{ kind: 'remove', id } as const, addition];
  return (await member.changeMembership(changes, call)).added[0] ?? null;
}
