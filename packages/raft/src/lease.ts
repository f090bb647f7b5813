import type { MonotonicMs } from './identifiers.ts';
import type { HeartbeatResponse } from './message.ts';
import type { Progress } from './progress.ts';
import { quorumValue } from './quorum.ts';
import { configurationOf, type LeaderState, type Lease } from './state.ts';
import type { Step } from './step.ts';

/**
 * The read lease (dissertation, section 6.4.1). A member that answers its leader's heartbeat promises to help elect no
 * other leader for an election timeout. While the promises of a quorum last, the leader answers reads without asking
 * anyone. The leader counts a promise from when it *sent* the heartbeat, because a slow answer must not prolong the
 * lease.
 */

/** The most heartbeat rounds whose send times the leader remembers. An answer to an older round extends no lease. */
const sentRoundsMax = 64;

export function createLease(): Lease {
  return { sent: [], forfeited: false };
}

export function noteRoundSent(step: Step, lease: Lease, round: number): void {
  const { options, nowMs } = step;
  if (options.reads !== 'lease') {
    return;
  }
  const isExpired = (sentMs: MonotonicMs): boolean => sentMs + options.electionTimeoutMs <= nowMs;
  while (lease.sent.length >= sentRoundsMax || isExpired(lease.sent[0]?.sentMs ?? nowMs)) {
    lease.sent.shift();
  }
  lease.sent.push({ round, sentMs: nowMs });
}

/**
 * Notes the promise of a peer that has answered a round for the first time. The peer may run with other settings, so
 * its answer says how long the promise lasts. The leader trusts the promise for at most its own election timeout.
 */
export function notePromise(
  { options }: Step,
  lease: Lease,
  progress: Progress,
  message: HeartbeatResponse,
): void {
  const sent = lease.sent.find(({ round }) => round === message.round);
  if (sent !== undefined) {
    const promiseMs = Math.min(message.promiseMs, options.electionTimeoutMs);
    progress.promisedUntilMs = sent.sentMs + promiseMs * (1 - options.leaseDriftPercent / 100);
  }
}

/** Whether the leader may answer a read without a round of heartbeats. */
export function leaseHolds(step: Step, leader: LeaderState): boolean {
  const { state, options, nowMs } = step;
  if (options.reads !== 'lease' || leader.lease.forfeited || leader.transfer !== null) {
    return false;
  }
  const promisedUntilMs = quorumValue(configurationOf(state), (id) =>
    id === state.id ? Number.POSITIVE_INFINITY : (leader.peers.get(id)?.promisedUntilMs ?? 0),
  );
  return nowMs < promisedUntilMs;
}

/** Renews the promise to a leader that this member has just heard. */
export function renewPromise(step: Step): void {
  if (step.options.reads === 'lease') {
    step.state.election.promisedUntilMs = step.nowMs + promiseMs(step);
  }
}

/** How long a promise of this member lasts; 0 without leases. */
export function promiseMs({ options }: Step): MonotonicMs {
  return options.reads === 'lease' ? options.electionTimeoutMs : 0;
}

/** After a start a member does not know what it promised before, so it begins with the longest possible promise. */
export function startPromise(step: Step): void {
  if (step.state.election.promisedUntilMs === null) {
    renewPromise(step);
  }
}

/** Whether this member has promised a leader not to help elect another leader, and the promise still lasts. */
export function isPromised(step: Step): boolean {
  const { promisedUntilMs } = step.state.election;
  return promisedUntilMs !== null && step.nowMs < promisedUntilMs;
}
