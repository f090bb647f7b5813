import type { MemberId } from './identifiers.ts';

/** The name and the addresses of a member. Raft only stores them. */
export type MemberAddress = {
  readonly id: MemberId;
  /** Empty until the newly added member has started and announced its name. */
  readonly name: string;
  /** Base URLs such as `http://127.0.0.1:2380`; at least one. */
  readonly peerUrls: readonly string[];
  /** Set for a learner that the leader makes a voter as soon as it has caught up. */
  readonly becomesVoter?: true;
};

/**
 * The members of the cluster. A configuration is an entry of the log, and takes effect as soon as it is appended (Raft,
 * section 6).
 *
 * It is *joint* while `outgoingVoters` is not empty: then elections and commits need a majority of `voters` and a
 * majority of `outgoingVoters`.
 *
 * Every list is sorted by id and free of duplicates. A learner receives the log but has no vote, and is in neither list
 * of voters. `learnersNext` are outgoing voters that become learners when the joint phase ends.
 */
export type Configuration = {
  readonly voters: readonly MemberId[];
  readonly outgoingVoters: readonly MemberId[];
  readonly learners: readonly MemberId[];
  readonly learnersNext: readonly MemberId[];
  /** One address for each member in the lists above, sorted by id. */
  readonly addresses: readonly MemberAddress[];
};
