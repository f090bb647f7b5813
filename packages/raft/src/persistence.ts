import { assert } from './assert.ts';
import type { HardState } from './entry.ts';
import type { LogIndex } from './identifiers.ts';
import { totalDataBytes } from './log.ts';
import type { Output } from './output.ts';
import type { State } from './state.ts';
import { finishOutput, type Step } from './step.ts';

/**
 * Ends a step and builds its output. The output contains at most one disk write, which covers everything that must
 * survive a crash. Term, vote and entries must be on disk before the member answers (Raft, figure 2: "updated on stable
 * storage before responding").
 *
 * The commit index need not survive a crash: storing it only shortens recovery. So a new commit index is normally
 * stored only when term, vote or entries are written anyway. If `withCommitHint` is true and there is no such write,
 * the commit index gets a write of its own, without an fsync.
 */
export function finishStep(step: Step, withCommitHint: boolean): Output {
  const { state, pending } = step;
  const { persistence } = state;
  const { handedOut } = persistence;
  const electionChanged = handedOut.term !== state.term || handedOut.vote !== state.vote;
  const sync = electionChanged || pending.entries !== null;
  const commit = durableCommit(state);
  const hintChanged = commit > handedOut.commit && (sync || withCommitHint);
  if (!sync && !hintChanged) {
    return finishOutput(pending, null, null, false);
  }
  const hardState: HardState | null =
    electionChanged || hintChanged ? { term: state.term, vote: state.vote, commit } : null;
  const batch = persistence.nextBatch;
  const bytes = totalDataBytes(pending.entries ?? []);
  persistence.nextBatch += 1;
  persistence.handedOut = hardState ?? handedOut;
  persistence.pendingBytes += bytes;
  persistence.pending.push({
    batch,
    term: state.term,
    vote: state.vote,
    bytes,
    // Batches become durable in order. So once this batch is durable, the whole log up to this index is durable.
    lastIndex: state.log.lastIndex,
  });
  return finishOutput(pending, batch, hardState, sync);
}

/** Handles the input `persisted`: all writes up to and including `batch` are durable. */
export function handlePersisted(step: Step, batch: number): void {
  const { persistence } = step.state;
  assert(batch < persistence.nextBatch, 'only a batch that was handed out can be persisted');
  for (let oldest = persistence.pending[0]; oldest !== undefined && oldest.batch <= batch; ) {
    persistence.pending.shift();
    persistence.pendingBytes -= oldest.bytes;
    persistence.durableTerm = oldest.term;
    persistence.durableVote = oldest.vote;
    if (oldest.lastIndex > persistence.durableIndex) {
      persistence.durableIndex = oldest.lastIndex;
    }
    oldest = persistence.pending[0];
  }
  assert(persistence.durableIndex <= step.state.log.lastIndex, 'durable entries are in the log');
}

/** Whether the current term is on disk, so that a crash cannot make this member forget it. */
export function isTermDurable(state: State): boolean {
  return state.persistence.durableTerm === state.term;
}

/** Whether the member's vote for itself is on disk. The vote does not count before that. */
export function isOwnVoteDurable(state: State): boolean {
  return isTermDurable(state) && state.vote === state.id && state.persistence.durableVote === state.id;
}

/**
 * The commit index to persist: the current one, but at most the index of the last durable entry. With a higher value, a
 * crash could leave a stored commit index that points beyond the end of the log.
 */
function durableCommit(state: State): LogIndex {
  const { durableIndex } = state.persistence;
  return state.commit < durableIndex ? state.commit : durableIndex;
}
