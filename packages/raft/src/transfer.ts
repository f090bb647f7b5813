import { campaign } from './election.ts';
import type { MemberId } from './identifiers.ts';
import { configurationOf, type LeaderState } from './state.ts';
import { emit, send, type Step } from './step.ts';

/**
 * Starts a transfer of leadership (dissertation, section 3.10). The leader accepts no commands, brings the target's log
 * up to date, and invites the target to campaign. The leader has no read lease meanwhile, because a vote for the
 * invited target overrides the voter's lease promise.
 */
export function startTransfer(step: Step, to: MemberId): void {
  const { state } = step;
  const { role } = state;
  if (to === state.id && role.kind === 'leader') {
    return;
  }
  if (role.kind !== 'leader' || !configurationOf(state).voters.includes(to)) {
    emit(step, { type: 'transfer-aborted', to });
    return;
  }
  if (role.transfer !== null) {
    if (role.transfer.to === to) {
      return;
    }
    emit(step, { type: 'transfer-aborted', to: role.transfer.to });
  }
  role.transfer = { to, elapsedTicks: 0, timeoutNowSent: false };
  emit(step, { type: 'transfer-started', to });
}

/** Invites the target to campaign once its log has caught up. Called at the end of each step. */
export function continueTransfer(step: Step, leader: LeaderState): void {
  const { state } = step;
  const { transfer } = leader;
  if (transfer === null || transfer.timeoutNowSent) {
    return;
  }
  if (leader.peers.get(transfer.to)?.match === state.log.lastIndex) {
    transfer.timeoutNowSent = true;
    // The invitation may arrive at any time, and voters may then break their promise.
    leader.lease.forfeited = true;
    send(step, { type: 'timeout-now', from: state.id, to: transfer.to, term: state.term });
  }
}

/** Ends a transfer that has not succeeded within an election timeout, so that the leader accepts commands again. */
export function tickTransfer(step: Step, leader: LeaderState): void {
  const { transfer } = leader;
  if (transfer === null) {
    return;
  }
  transfer.elapsedTicks += 1;
  if (transfer.elapsedTicks >= step.options.electionTimeoutTicks) {
    abortTransfer(step, leader, transfer.to);
  }
}

/** Ends the transfer to `to`, if there is one. */
export function abortTransfer(step: Step, leader: LeaderState, to: MemberId): void {
  if (leader.transfer?.to === to) {
    leader.transfer = null;
    emit(step, { type: 'transfer-aborted', to });
  }
}

/** Follows the leader's invitation to campaign. There is no pre-vote, and voters vote although they hear a leader. */
export function handleTimeoutNow(step: Step): void {
  campaign(step, 'transfer', 'leadership transfer');
}
