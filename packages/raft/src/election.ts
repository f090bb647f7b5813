import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from './roles.ts';
import type { MemberId, Term } from './identifiers.ts';
import { isPromised } from './lease.ts';
import { isUpToDate, lastTerm } from './log.ts';
import type { PreVoteRequest, PreVoteResponse, VoteRequest, VoteResponse } from './message.ts';
import { isOwnVoteDurable } from './persistence.ts';
import { isVoter, voteResult, votersOf } from './quorum.ts';
import { configurationOf, leaderOf, type State } from './state.ts';
import { emit, send, sendAfterPersist, type Step } from './step.ts';

/** Leader election (Raft, section 5.2) with pre-vote (dissertation, section 9.6). */

/** Ticks between the campaigns of two members that lose their leader at the same moment. */
const campaignStaggerTicks = 2;

/**
 * How a campaign begins. `pre-vote` first asks whether the member could win. `election` enters a new term at once.
 * `transfer` is an election at the leader's invitation, and its vote requests say so.
 */
type CampaignKind = 'pre-vote' | 'election' | 'transfer';

/** Campaigns unless this member leads, cannot be elected, installs a snapshot, or has promised a leader to wait. */
export function campaign(step: Step, kind: CampaignKind, reason: string): void {
  const { state } = step;
  if (state.role.kind === 'leader' || !isElectable(state) || state.installing !== null) {
    return;
  }
  if (kind !== 'transfer' && isPromised(step)) {
    return;
  }
  if (kind === 'pre-vote') {
    askForPreVotes(step, reason);
  } else {
    askForVotes(step, kind === 'transfer', reason);
  }
}

/**
 * Whether this member is a voter in the configuration in force, or in an earlier one that is in force again if the
 * later ones are overwritten. A voter that is being removed may have the only log that can win, so it must campaign.
 * Its own vote does not count in a configuration without it (dissertation, section 4.2.2).
 */
export function isElectable(state: State): boolean {
  const committed = state.configurations.findLastIndex(({ index }) => index <= state.commit);
  return state.configurations
    .slice(Math.max(0, committed))
    .some(({ configuration }) => isVoter(configuration, state.id));
}

/** The kind of campaign that a member starts by itself. */
export function ordinaryCampaign(step: Step): CampaignKind {
  return step.options.preVote ? 'pre-vote' : 'election';
}

/**
 * The leader's host closed the connection, so the leader's process has ended. All voters see that at the same moment,
 * so they campaign in the order of their ids to avoid a split vote. If the leader is alive after all, a pre-vote does
 * no harm. A member that is bound by a lease promise ignores the event.
 */
export function handleLeaderClosed(step: Step, leader: MemberId): void {
  const { state } = step;
  const { role } = state;
  if (role.kind !== 'follower' || role.leader !== leader || isPromised(step)) {
    return;
  }
  role.leader = null;
  const others = votersOf(configurationOf(state)).filter((id) => id !== leader);
  campaignInTurn(step, others, "the leader's connection closed");
}

/**
 * The caller suspects that the leader has failed. This member acts as if the shortest election timeout had passed, so
 * it grants pre-votes. It asks for pre-votes in its turn, from the next tick on, so that the other voters have time to
 * notice the silence too. If only a minority suspects the leader, the pre-vote fails (dissertation, section 9.6). A
 * member that is bound by a lease promise ignores the event.
 */
export function handleLeaderSilent(step: Step): void {
  const { state, options } = step;
  const { role, election } = state;
  if (role.kind !== 'follower' || role.leader === null || !options.preVote || isPromised(step)) {
    return;
  }
  const others = votersOf(configurationOf(state)).filter((id) => id !== role.leader);
  const rank = others.indexOf(state.id);
  if (rank >= 0 && election.elapsedTicks < options.electionTimeoutTicks) {
    election.elapsedTicks = options.electionTimeoutTicks;
    election.timeoutTicks = election.elapsedTicks + 1 + rank * campaignStaggerTicks;
  }
}

/**
 * A connection to a peer has opened. If no leader is known, this peer may complete a majority, so this member campaigns
 * early. A starting cluster then need not wait for an election timeout. If the cluster already has a leader, this
 * member soon hears from it.
 */
export function handlePeerConnected(step: Step): void {
  const { state } = step;
  const isWaiting = state.role.kind === 'follower' || state.role.kind === 'pre-candidate';
  if (isWaiting && leaderOf(state) === null) {
    campaignInTurn(step, votersOf(configurationOf(state)), 'a peer connected, and nobody leads');
  }
}

/** Asks for pre-votes in this member's turn: the first of `voters` asks at once, the rest at staggered ticks. */
function campaignInTurn(step: Step, voters: readonly MemberId[], reason: string): void {
  const { state, options } = step;
  const { election } = state;
  const rank = voters.indexOf(state.id);
  if (rank < 0 || !options.preVote) {
    return;
  }
  const turnTicks = election.elapsedTicks + rank * campaignStaggerTicks;
  election.timeoutTicks = Math.min(election.timeoutTicks, turnTicks);
  if (rank === 0) {
    campaign(step, 'pre-vote', reason);
  }
}

/** Whether this member leads or hears a leader. Then it supports no other candidate (dissertation, section 4.2.3). */
export function hearsLeader(step: Step): boolean {
  const { state, options } = step;
  if (state.role.kind === 'leader' || isPromised(step)) {
    return true;
  }
  return leaderOf(state) !== null && state.election.elapsedTicks < options.electionTimeoutTicks;
}

/** Answers whether this member would vote for the sender. The answer is not binding, so it needs no disk write. */
export function handlePreVoteRequest(step: Step, message: PreVoteRequest): void {
  const { state } = step;
  const granted =
    !hearsLeader(step) &&
    couldVote(step, message.term, message.from) &&
    isUpToDate(state.log, message.lastTerm, message.lastIndex);
  send(step, {
    type: 'pre-vote-response',
    from: state.id,
    to: message.from,
    term: granted ? message.term : state.term,
    granted,
  });
}

export function handlePreVoteResponse(step: Step, message: PreVoteResponse): void {
  const { state } = step;
  const { role } = state;
  if (role.kind !== 'pre-candidate' || (message.granted && message.term !== state.term + 1)) {
    return;
  }
  countVote(role.votes, message.from, message.granted);
  switch (voteResult(configurationOf(state), role.votes)) {
    case 'won':
      askForVotes(step, false, 'won the pre-vote');
      break;
    case 'lost':
      becomeFollower(step, state.term, null, 'lost the pre-vote');
      break;
    case 'pending':
      break;
  }
}

/**
 * A member votes once a term, for the first candidate whose log is at least as up-to-date as its own (Raft, sections
 * 5.2 and 5.4.1). A lease promise stays binding when the term changes, because any message can carry this member into
 * the candidate's term.
 */
export function handleVoteRequest(step: Step, message: VoteRequest): void {
  const { state } = step;
  const isFree = message.leadershipTransfer || !isPromised(step);
  const granted =
    isFree &&
    couldVote(step, message.term, message.from) &&
    isUpToDate(state.log, message.lastTerm, message.lastIndex);
  if (granted && state.vote === null) {
    state.vote = message.from;
    emit(step, { type: 'voted', term: state.term, candidate: message.from });
  }
  if (granted) {
    state.election.elapsedTicks = 0;
  }
  sendAfterPersist(step, {
    type: 'vote-response',
    from: state.id,
    to: message.from,
    term: state.term,
    granted,
  });
}

export function handleVoteResponse(step: Step, message: VoteResponse): void {
  const { role } = step.state;
  if (role.kind === 'candidate') {
    countVote(role.votes, message.from, message.granted);
    concludeElection(step);
  }
}

/** Counts a candidate's vote for itself as soon as the vote is durable. */
export function countOwnVote(step: Step): void {
  const { state } = step;
  if (state.role.kind === 'candidate' && !state.role.votes.has(state.id) && isOwnVoteDurable(state)) {
    countVote(state.role.votes, state.id, true);
    concludeElection(step);
  }
}

function askForPreVotes(step: Step, reason: string): void {
  const { state } = step;
  // The previous pause between pre-vote rounds. Time spent waiting for a known leader does not count as a pause.
  const waitedTicks = leaderOf(state) === null ? state.election.timeoutTicks : 0;
  becomePreCandidate(step, reason);
  // This member may ask before the other voters know that the leader is gone, and may have the only log that can win.
  // So it retries soon, with exponential backoff. Only a real election needs the long timeout, because it disrupts the
  // cluster.
  const againTicks = Math.max(
    2 * waitedTicks,
    votersOf(configurationOf(state)).length * campaignStaggerTicks,
  );
  state.election.timeoutTicks = Math.min(state.election.timeoutTicks, againTicks);
  if (state.role.kind === 'pre-candidate' && voteResult(configurationOf(state), state.role.votes) === 'won') {
    askForVotes(step, false, reason);
    return;
  }
  const term = (state.term + 1) as Term;
  for (const to of votersOf(configurationOf(state))) {
    if (to !== state.id) {
      send(step, {
        type: 'pre-vote-request',
        from: state.id,
        to,
        term,
        lastIndex: state.log.lastIndex,
        lastTerm: lastTerm(state.log),
      });
    }
  }
}

function askForVotes(step: Step, leadershipTransfer: boolean, reason: string): void {
  const { state } = step;
  becomeCandidate(step, reason);
  for (const to of votersOf(configurationOf(state))) {
    if (to !== state.id) {
      // The request waits for the disk: a candidate that forgets its term in a crash could campaign twice in it.
      sendAfterPersist(step, {
        type: 'vote-request',
        from: state.id,
        to,
        term: state.term,
        lastIndex: state.log.lastIndex,
        lastTerm: lastTerm(state.log),
        leadershipTransfer,
      });
    }
  }
}

function concludeElection(step: Step): void {
  const { state } = step;
  if (state.role.kind !== 'candidate') {
    return;
  }
  switch (voteResult(configurationOf(state), state.role.votes)) {
    case 'won':
      becomeLeader(step, 'won the election');
      break;
    case 'lost':
      becomeFollower(step, state.term, null, 'lost the election');
      break;
    case 'pending':
      break;
  }
}

/**
 * Whether this member is free to vote for `candidate` in `term`. It is free in any later term. In the current term it
 * must have voted for this candidate already, or have cast no vote and know no leader.
 */
function couldVote(step: Step, term: Term, candidate: MemberId): boolean {
  const { state } = step;
  if (term !== state.term) {
    return term > state.term;
  }
  return state.vote === candidate || (state.vote === null && leaderOf(state) === null);
}

/** Counts only the first answer of each member. */
function countVote(votes: Map<MemberId, boolean>, from: MemberId, granted: boolean): void {
  if (!votes.has(from)) {
    votes.set(from, granted);
  }
}
