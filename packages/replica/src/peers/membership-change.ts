import type { Configuration, MemberId } from '@quorate/raft';

/**
 * A change of a cluster's membership.
 *
 * - `add`: adds a member. It joins as a learner. With `becomesVoter` it is promoted automatically when it has caught
 *   up, so that it never counts in a majority before it can contribute (dissertation, section 4.2.1).
 * - `remove`: removes a voter or learner. A leader transfers leadership first.
 * - `update-peer-urls`: changes the URLs of a member.
 * - `promote`: turns a learner that has caught up into a voter.
 */
export type MembershipChange =
  | {
      readonly kind: 'add';
      /** The member's name. May be empty, because the member publishes its name when it starts. */
      readonly name: string;
      readonly peerUrls: readonly string[];
      readonly becomesVoter: boolean;
    }
  | { readonly kind: 'remove'; readonly id: MemberId }
  | { readonly kind: 'update-peer-urls'; readonly id: MemberId; readonly peerUrls: readonly string[] }
  | { readonly kind: 'promote'; readonly id: MemberId };

/** The result of a committed change. */
export type MembershipOutcome = {
  /** The ids of the added members, in the order of the changes. */
  readonly added: readonly MemberId[];
  readonly configuration: Configuration;
};

export type MembershipLimits = {
  /** The most learners, not counting those that will become voters. etcd's default is 1. */
  readonly learnersMax: number;
  /**
   * The most voters, including learners that will become voters. More than nine make writes slower and hardly safer.
   */
  readonly votersMax: number;
};

export const defaultMembershipLimits: MembershipLimits = { learnersMax: 1, votersMax: 9 };
