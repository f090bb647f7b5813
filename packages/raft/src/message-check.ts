import type { Configuration } from './configuration.ts';
import type { LogIndex, MemberId } from './identifiers.ts';
import { termAt } from './log.ts';
import type { AppendRequest, HeartbeatRequest, Message, SnapshotRequest } from './message.ts';
import { leaderOf, type State } from './state.ts';

/**
 * How far a message may be ahead of this member's term. Each election raises the term by one, so no honest member is
 * this far ahead. A sender of forged terms needs years to exhaust the range of terms, because this member writes each
 * new term to its disk.
 */
export const termLeapMax = 2 ** 24;

/**
 * Returns why a message is invalid in this member's state, or null if it is valid. A member that follows the protocol
 * never sends a message that is refused here, and a message that passes cannot break an assertion of the core. The
 * check cannot tell whether the message is true.
 */
export function findFault(state: State, message: Message): string | null {
  if (message.term > state.term + termLeapMax) {
    return `its term is ${message.term}, and this member's ${state.term}`;
  }
  // The core rejects requests of earlier leaders, whatever they contain.
  if (message.term < state.term && isLeaders(message)) return null;
  switch (message.type) {
    case 'append-request':
      return findLeaderFault(state, message) ?? findAppendFault(state, message);
    case 'heartbeat-request':
      return findLeaderFault(state, message) ?? findHeartbeatFault(state, message);
    case 'snapshot-request':
      return findLeaderFault(state, message) ?? findSnapshotFault(state, message);
    case 'pre-vote-request':
    case 'vote-request':
      return message.lastTerm < message.term
        ? null
        : 'its log ends with an entry of a term that has not begun';
    case 'append-response':
      return message.result.kind === 'matched'
        ? findMatchFault(state, message, message.result.matchIndex)
        : null;
    case 'snapshot-response':
      return findMatchFault(state, message, message.matchIndex);
    case 'heartbeat-response':
      return state.role.kind === 'leader' &&
        message.term === state.term &&
        message.round > state.role.rounds.started
        ? 'it answers a heartbeat that was never sent'
        : null;
    case 'timeout-now':
    case 'proposals-refused':
    case 'forwarded-read-response':
      return findLeaderFault(state, message);
    case 'pre-vote-response':
    case 'vote-response':
    case 'forwarded-proposals':
    case 'forwarded-read':
    case 'forwarded-read-refused':
      // Deposed leaders send these, too.
      return null;
  }
}

/** Whether the protocol can produce this configuration: it has a voter, and each member has one role. */
function isWellFormed({ voters, outgoingVoters, learners, learnersNext }: Configuration): boolean {
  return (
    voters.length > 0 &&
    [voters, outgoingVoters, learners, learnersNext].every(isAscending) &&
    !learners.some((id) => voters.includes(id) || outgoingVoters.includes(id)) &&
    learnersNext.every((id) => outgoingVoters.includes(id))
  );
}

/** Whether the message is one of the requests in which a leader describes its log. */
function isLeaders({ type }: Message): boolean {
  return type === 'append-request' || type === 'heartbeat-request' || type === 'snapshot-request';
}

/** Refuses a second leader in one term (section 5.2). */
function findLeaderFault(state: State, { from, term }: Message): string | null {
  const leader = leaderOf(state);
  if (term !== state.term || leader === null || leader === from) return null;
  return leader === state.id ? 'this member leads that term' : 'another member leads that term';
}

function findHeartbeatFault({ log }: State, { commit }: HeartbeatRequest): string | null {
  return commit > log.lastIndex
    ? `it says that this member has acknowledged entry ${commit}, and its log ends with ${log.lastIndex}; if its disk was set back, or has lost entries, remove this member and add it again`
    : null;
}

function findSnapshotFault(state: State, message: SnapshotRequest): string | null {
  const { index, term, configuration } = message.snapshot;
  if (index === 0 || term === 0 || term > message.term || !isWellFormed(configuration)) {
    return 'it offers an invalid snapshot';
  }
  return findConflict(state, index, term);
}

/** Checks that the entries' terms neither decrease nor exceed the leader's, and that no committed entry differs. */
function findAppendFault(state: State, message: AppendRequest): string | null {
  const { previousIndex, entries, term: leaderTerm } = message;
  if ((previousIndex === 0) !== (message.previousTerm === 0))
    return 'its previous index and term contradict each other';
  const past = findConflict(state, previousIndex, message.previousTerm);
  if (past !== null) return past;
  let term: number = message.previousTerm;
  for (const entry of entries) {
    if (entry.term < term || entry.term === 0) return 'the terms of its entries decrease';
    if (entry.kind === 'configuration' && !isWellFormed(entry.configuration)) {
      return 'it contains an invalid configuration';
    }
    if (entry.index <= state.commit) {
      const conflict = findConflict(state, entry.index, entry.term);
      if (conflict !== null) return conflict;
    }
    term = entry.term;
  }
  return term > leaderTerm ? 'it holds an entry of a term that has not begun' : null;
}

/**
 * Checks the leader's entry at `index` against this member's committed entries. Every leader's log holds those (section
 * 5.4.3), and the entries after them cannot have an earlier term.
 */
function findConflict({ commit, log }: State, index: LogIndex, term: number): string | null {
  const known = termAt(log, index < commit ? index : commit);
  const fits = known === null || (index <= commit ? term === known : term >= known);
  return fits ? null : `its log has another entry at ${index < commit ? index : commit}, which is committed`;
}

function findMatchFault(state: State, { term }: Message, matchIndex: LogIndex): string | null {
  const isJudged = state.role.kind === 'leader' && term === state.term;
  return isJudged && matchIndex > state.log.lastIndex
    ? `it says that it has entry ${matchIndex}, and the log ends with ${state.log.lastIndex}`
    : null;
}

function isAscending(ids: readonly MemberId[]): boolean {
  return ids.every((id, position) => position === 0 || (ids[position - 1] ?? id) < id);
}
