import { carryAdvice, type Wording } from '@quorate/text';

/**
 * Why a member could not answer.
 *
 * - `no-leader`: no leader was known until the deadline. A write was not proposed, so it has no effect.
 * - `unknown-outcome`: a write was proposed, but its leader was lost or the deadline passed before it was seen to
 *   commit. It may take effect, now or later.
 * - `timed-out`: a read was not finished before the deadline, or a leadership transfer did not succeed.
 * - `overloaded`: too many requests are waiting. A write has no effect.
 * - `request-too-large`: the command exceeds the limit. It has no effect.
 * - `too-many-leases`: the user has too many long leases that hold no key. The grant has no effect.
 * - `cancelled`: the caller cancelled the request. A write may take effect.
 * - `stopped`: the member is stopping. A write that was proposed is answered `unknown-outcome` instead.
 * - `disk-hung`: the member's disk does not answer, and other members are healthy. Writes are answered as for
 *   `stopped`.
 * - `not-leader`: only the leader can handle the request.
 * - `bad-transferee`: leadership cannot go to that member.
 * - `corrupt`: this member's data differs from that of the others. It serves no data until it is repaired.
 * - `change-running`: another membership change is running. This one has no effect. Try again later.
 * - `member-exists`, `peer-url-exists`: another member has this name or this URL.
 * - `member-not-found`: there is no member with this id.
 * - `not-a-learner`, `learner-not-in-sync`: the member cannot be promoted, or not yet.
 * - `too-many-learners`, `too-many-members`: the cluster has reached its limit.
 * - `not-enough-started-members`, `unhealthy-cluster`: after the change no majority of the voters would run.
 * - `cluster-version-too-low`: the command needs a higher cluster version. It has no effect.
 * - `cannot-raise-version`: a member is too old for a higher cluster version, or does not answer.
 * - `learner`: a learner does not serve this request.
 * - `removed`: the member was removed from its cluster and must not run.
 * - `data-lost`: the member has run before, and its data is gone. It must not run with the same id.
 * - `other-history`: the member's peers have its cluster id and the data of another timeline. Its own data is
 *   unchanged.
 * - `inconsistent-data`: log and state machine do not belong together. The member cannot start.
 */
export const replicaErrorCodes = [
  'no-leader',
  'unknown-outcome',
  'timed-out',
  'overloaded',
  'request-too-large',
  'too-many-leases',
  'cancelled',
  'stopped',
  'disk-hung',
  'not-leader',
  'bad-transferee',
  'corrupt',
  'change-running',
  'member-exists',
  'peer-url-exists',
  'member-not-found',
  'not-a-learner',
  'learner-not-in-sync',
  'too-many-learners',
  'too-many-members',
  'not-enough-started-members',
  'unhealthy-cluster',
  'cluster-version-too-low',
  'cannot-raise-version',
  'learner',
  'removed',
  'data-lost',
  'other-history',
  'inconsistent-data',
] as const;

export type ReplicaErrorCode = (typeof replicaErrorCodes)[number];

/** An operating error of a member. A broken invariant is an AssertionError instead, and stops the member. */
export class ReplicaError extends Error {
  override readonly name = 'ReplicaError';
  readonly code: ReplicaErrorCode;

  constructor(code: ReplicaErrorCode, message: string);
  /** For Quorate's own packages: the message carries its advice. */
  constructor(code: ReplicaErrorCode, message: Wording);
  constructor(code: ReplicaErrorCode, message: Wording) {
    super(String(message));
    carryAdvice(this, message);
    this.code = code;
  }
}
