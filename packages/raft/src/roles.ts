import { assert } from './assert.ts';
import { cachedDataBytes } from './commit.ts';
import type { Entry } from './entry.ts';
import { type MemberId, offsetIndex, type Term } from './identifiers.ts';
import { createLease, renewPromise } from './lease.ts';
import { dataBytes } from './log.ts';
import { appendEntries, syncPeers } from './log-changes.ts';
import type { RaftOptions, TermStartOption } from './options.ts';
import { createRounds, refuseLeaderReads, startRound } from './read-index.ts';
import type { LeaderState, RoleState } from './state.ts';
import { emit, type Step } from './step.ts';

/** The transitions between roles (Raft, figure 4). No other file assigns a role or a term, or clears a vote. */

/** Makes this member a follower, in its own term or a newer one. */
export function becomeFollower(step: Step, term: Term, leader: MemberId | null, reason: string): void {
  const { state } = step;
  const previous = state.role;
  assert(term >= state.term, 'the term never goes back (section 5.1)');
  if (previous.kind === 'leader') {
    refuseLeaderReads(step, previous);
  }
  if (term > state.term) {
    state.term = term;
    state.vote = null;
  }
  if (previous.kind !== 'follower' || leader !== null) {
    // A newer term alone does not prove that a leader lives, so it does not reset the timer.
    resetElectionTimer(step);
  }
  setRole(step, { kind: 'follower', leader }, reason);
}

/** Follows the leader of the current term after a heartbeat, an append or a snapshot from it (Raft, section 5.2). */
export function hearLeader(step: Step, leader: MemberId): void {
  const { state } = step;
  const { role } = state;
  assert(role.kind !== 'leader', 'at most one leader a term (section 5.2)');
  if (role.kind !== 'follower' || role.leader !== leader) {
    assert(role.kind !== 'follower' || role.leader === null, 'at most one leader a term (section 5.2)');
    becomeFollower(step, state.term, leader, 'heard from the leader');
  }
  state.election.elapsedTicks = 0;
  renewPromise(step);
}

/** Starts a pre-vote (dissertation, section 9.6), which changes neither term nor vote. */
export function becomePreCandidate(step: Step, reason: string): void {
  const { state } = step;
  assert(state.role.kind !== 'leader', 'a leader does not campaign');
  resetElectionTimer(step);
  setRole(step, { kind: 'pre-candidate', votes: new Map([[state.id, true]]) }, reason);
}

/** Enters a new term and votes for itself. The vote counts once it is durable (Raft, section 5.2). */
export function becomeCandidate(step: Step, reason: string): void {
  const { state } = step;
  assert(state.role.kind !== 'leader', 'a leader does not campaign');
  state.term = (state.term + 1) as Term;
  state.vote = state.id;
  resetElectionTimer(step);
  setRole(step, { kind: 'candidate', votes: new Map() }, reason);
}

/**
 * Becomes leader and announces that by heartbeats. The term begins with a no-op, or with the caller's `firstCommand`:
 * without an entry of its own term the leader could not commit the entries of earlier terms (Raft, sections 5.2, 5.4.2
 * and 8).
 */
export function becomeLeader(step: Step, reason: string): void {
  const { state } = step;
  assert(state.role.kind === 'candidate', 'only a candidate is elected');
  const termStart = offsetIndex(state.log.lastIndex, 1);
  const position = { term: state.term, index: termStart };
  const options: RaftOptions & TermStartOption = step.options;
  const data = options.firstCommand?.(state.term, termStart) ?? null;
  const first: Entry =
    data === null ? { kind: 'no-op', ...position } : { kind: 'command', ...position, data };
  const leader: LeaderState = {
    kind: 'leader',
    peers: new Map(),
    termStart,
    heartbeatElapsedTicks: 0,
    quorumCheckElapsedTicks: 0,
    uncommittedBytes: cachedDataBytes(state.log, state.commit, state.log.lastIndex) + dataBytes(first),
    rounds: createRounds(),
    lease: createLease(),
    transfer: null,
  };
  syncPeers(state, leader);
  setRole(step, leader, reason);
  appendEntries(step, [first]);
  startRound(step, leader);
}

/** Restarts the election timer with a new random timeout (Raft, section 5.2). */
function resetElectionTimer(step: Step): void {
  const { state, options } = step;
  state.election.elapsedTicks = 0;
  state.election.timeoutTicks = options.electionTimeoutTicks + options.random(options.electionTimeoutTicks);
}

function setRole(step: Step, role: RoleState, reason: string): void {
  const { state } = step;
  const changed = state.role.kind !== role.kind;
  state.role = role;
  if (changed) {
    const leader = role.kind === 'leader' ? state.id : role.kind === 'follower' ? role.leader : null;
    emit(step, { type: 'role-changed', role: role.kind, term: state.term, leader, reason });
  }
}
