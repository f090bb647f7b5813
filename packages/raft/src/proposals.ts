import type { Entry } from './entry.ts';
import { offsetIndex } from './identifiers.ts';
import { appendEntries } from './log-changes.ts';
import type { ForwardedProposals, Proposal, ProposalsRefused, RefusalReason } from './message.ts';
import { type LeaderState, leaderOf } from './state.ts';
import { refuseProposal, send, type Step } from './step.ts';

/**
 * Handles proposals from this member's clients (Raft, section 5.3). Only a refused proposal is certain to have no effect.
 */

export function handlePropose(step: Step, proposals: readonly Proposal[]): void {
  const { state } = step;
  if (proposals.length === 0) {
    return;
  }
  if (state.role.kind === 'leader') {
    appendProposals(step, state.role, null, proposals);
    return;
  }
  const leader = leaderOf(state);
  if (leader === null) {
    refuse(step, null, proposals, 'no-leader');
    return;
  }
  send(step, { type: 'forwarded-proposals', from: state.id, to: leader, term: state.term, proposals });
}

/**
 * Handles proposals that another member has forwarded. A member that does not lead refuses them instead of forwarding
 * them again, because the sender's view of the leader is out of date.
 *
 * A leader also refuses proposals that were forwarded in a term other than its own. So a command that was forwarded in
 * term T can enter the log only as an entry of term T. The sender relies on this: once it has applied an entry of a
 * later term without having seen its command, that command will never take effect, and is safe to propose again.
 */
export function handleForwardedProposals(step: Step, message: ForwardedProposals): void {
  const { role, term } = step.state;
  if (role.kind === 'leader' && message.term === term) {
    appendProposals(step, role, message, message.proposals);
  } else {
    refuse(step, message, message.proposals, 'not-leader');
  }
}

/**
 * Handles the refusal of proposals that this member has forwarded. A refusal from an earlier term is ignored. This
 * member may have proposed the same commands again in the current term, and the late refusal would wrongly report that
 * they are in no log.
 */
export function handleProposalsRefused(step: Step, message: ProposalsRefused): void {
  if (message.term !== step.state.term) {
    return;
  }
  for (const id of message.ids) {
    refuseProposal(step, { id, reason: message.reason });
  }
}

/** The member that forwarded proposals, and its term; null for proposals of this member's own clients. */
type Forwarder = Pick<ForwardedProposals, 'from' | 'term'> | null;

function appendProposals(
  step: Step,
  leader: LeaderState,
  from: Forwarder,
  proposals: readonly Proposal[],
): void {
  const { state, options } = step;
  if (leader.transfer !== null) {
    refuse(step, from, proposals, 'transferring');
    return;
  }
  const entries: Entry[] = [];
  let index = state.log.lastIndex;
  // `uncommittedMaxBytes` bounds memory, and an entry stays in memory until it is both committed and on the leader's
  // own disk. If the followers write faster than the leader, entries commit before they reach that disk. So count the
  // uncommitted bytes or the unwritten bytes, whichever is more.
  const held = Math.max(leader.uncommittedBytes, state.persistence.pendingBytes);
  let bytes = held;
  for (const { data } of proposals) {
    // If nothing else is pending, accept even a command that is larger than the limit. Without this exception, such a
    // command would always be refused.
    if (bytes > 0 && bytes + data.byteLength > options.uncommittedMaxBytes) {
      break;
    }
    bytes += data.byteLength;
    index = offsetIndex(index, 1);
    entries.push({ kind: 'command', term: state.term, index, data });
  }
  leader.uncommittedBytes += bytes - held;
  appendEntries(step, entries);
  if (entries.length < proposals.length) {
    // All later proposals are refused, too, so that a client's commands keep their order.
    refuse(step, from, proposals.slice(entries.length), 'uncommitted-limit');
  }
}

function refuse(step: Step, from: Forwarder, proposals: readonly Proposal[], reason: RefusalReason): void {
  if (from === null) {
    for (const { id } of proposals) {
      refuseProposal(step, { id, reason });
    }
    return;
  }
  const ids = proposals.map((proposal) => proposal.id);
  const { term } = from;
  send(step, { type: 'proposals-refused', from: step.state.id, to: from.from, term, ids, reason });
}
