import { advanceCommit, hasCommittedOwnTerm } from './commit.ts';
import type { Configuration } from './configuration.ts';
import { type MemberId, offsetIndex } from './identifiers.ts';
import { appendEntries } from './log-changes.ts';
import type { RefusalReason } from './message.ts';
import { isJoint, isVoter, sortedUnion } from './quorum.ts';
import { becomeFollower } from './roles.ts';
import { configurationOf, type LeaderState, type State } from './state.ts';
import { refuseProposal, type Step } from './step.ts';

/**
 * Changes of membership (Raft, section 6). A configuration takes effect when it is appended. A caller proposes a joint
 * configuration like any other, and the leader ends the joint phase by itself.
 */
export function proposeConfiguration(step: Step, id: number, configuration: Configuration): void {
  const { state } = step;
  const { role } = state;
  const reason = role.kind === 'leader' ? refusalReason(state, role, configuration) : 'not-leader';
  if (role.kind !== 'leader' || reason !== null) {
    refuseProposal(step, { id, reason: reason ?? 'not-leader' });
    return;
  }
  appendConfiguration(step, role, configuration);
}

/**
 * Once the joint configuration is committed, the current leader appends the new configuration (section 6, figure 11).
 * Called at the end of each step.
 */
export function leaveJointPhase(step: Step, leader: LeaderState): void {
  const { state } = step;
  const current = configurationOf(state);
  if (!isJoint(current)) {
    return;
  }
  const next = afterJointPhase(current);
  if (refusalReason(state, leader, next) === null) {
    appendConfiguration(step, leader, next);
  }
}

/** The configuration after a joint one. Outgoing voters in `learnersNext` become learners. */
export function afterJointPhase(joint: Configuration): Configuration {
  const learners = sortedUnion(joint.learners, joint.learnersNext).filter((id) => !joint.voters.includes(id));
  const stays = (id: MemberId): boolean => joint.voters.includes(id) || learners.includes(id);
  const addresses = joint.addresses.filter(({ id }) => stays(id));
  return { voters: joint.voters, outgoingVoters: [], learners, learnersNext: [], addresses };
}

/** A removed leader steps down when the configuration without it is committed (end of section 6). */
export function stepDownIfRemoved(step: Step): void {
  const { state } = step;
  const current = state.configurations.at(-1);
  if (current !== undefined && current.index <= state.commit && !isVoter(current.configuration, state.id)) {
    becomeFollower(step, state.term, null, 'removed from the configuration');
  }
}

/**
 * Whether `next` may follow `current` without two disjoint majorities that could both decide. A joint configuration
 * starts from the current voters and ends with its incoming ones. Otherwise at most one voter may change (dissertation,
 * sections 4.1 and 4.3).
 */
export function mayFollow(current: Configuration, next: Configuration): boolean {
  if (next.voters.length === 0) {
    return false;
  }
  if (isJoint(current)) {
    return !isJoint(next) && sameMembers(current.voters, next.voters);
  }
  if (isJoint(next)) {
    return sameMembers(current.voters, next.outgoingVoters);
  }
  const added = next.voters.filter((id) => !current.voters.includes(id)).length;
  const removed = current.voters.filter((id) => !next.voters.includes(id)).length;
  return added + removed <= 1;
}

function appendConfiguration(step: Step, leader: LeaderState, configuration: Configuration): void {
  const { state } = step;
  const index = offsetIndex(state.log.lastIndex, 1);
  appendEntries(step, [{ kind: 'configuration', term: state.term, index, configuration }]);
  // The new quorum may be smaller, and may already have more entries.
  advanceCommit(step, leader);
}

function refusalReason(state: State, leader: LeaderState, next: Configuration): RefusalReason | null {
  if (leader.transfer !== null) {
    return 'transferring';
  }
  const pending = (state.configurations.at(-1)?.index ?? 0) > state.commit;
  // Without a committed entry of its own term, the leader may build on a configuration that another leader will remove.
  if (pending || !hasCommittedOwnTerm(state, leader) || !mayFollow(configurationOf(state), next)) {
    return 'configuration-change';
  }
  return null;
}

function sameMembers(left: readonly MemberId[], right: readonly MemberId[]): boolean {
  return left.length === right.length && left.every((id) => right.includes(id));
}
