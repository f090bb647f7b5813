import { assert } from './assert.ts';
import type { Entry } from './entry.ts';
import { type LogIndex, offsetIndex } from './identifiers.ts';
import { cachedEntries, termAt, totalBytes } from './log.ts';
import { askForEntries, type Step } from './step.ts';

/**
 * Hands entries to the state machine (Raft, section 5.3) once they are both committed and on this member's disk.
 * Without the second condition, a crash could leave the state machine ahead of the log, and the member could not
 * restart. `applyMaxEntries` and `applyMaxBytes` limit the entries that are handed out but not applied yet.
 */
export function handOutEntries(step: Step): void {
  const { state, options } = step;
  const { applying } = state;
  const { durableIndex } = state.persistence;
  const last = state.commit < durableIndex ? state.commit : durableIndex;
  if (applying.handedOut >= last || applying.readPending || state.installing !== null) {
    return;
  }
  if (step.pending.entriesToApply !== null) {
    // This step has already handed out a batch of entries, which came from a storage read. The next batch is handed out
    // once that batch has been applied.
    return;
  }
  const maxEntries = options.applyMaxEntries - applying.entries;
  const maxBytes = options.applyMaxBytes - applying.bytes;
  if (maxEntries <= 0 || maxBytes <= 0) {
    return;
  }
  const first = offsetIndex(applying.handedOut, 1);
  const entries = cachedEntries(state.log, first, last, maxEntries, maxBytes);
  if (entries === null) {
    applying.readPending = true;
    const through = Math.min(last, applying.handedOut + maxEntries) as LogIndex;
    askForEntries(step, { purpose: { kind: 'apply' }, first, last: through, maxBytes });
    return;
  }
  handOut(step, entries);
}

/**
 * Handles the result of a storage read that `handOutEntries` requested because the cache no longer held the entries.
 */
export function handleApplyRead(step: Step, first: LogIndex, entries: readonly Entry[]): void {
  const { applying, installing, log } = step.state;
  applying.readPending = false;
  if (entries.length === 0 || first !== applying.handedOut + 1 || installing !== null) {
    // While the entries were being read, this member installed a snapshot, or began to. The snapshot already contains
    // their effects, so they must not be applied.
    return;
  }
  for (const [position, entry] of entries.entries()) {
    assert(entry.index === first + position, 'storage returns contiguous entries');
    assert(entry.term === termAt(log, entry.index), 'storage returns what the log holds');
  }
  handOut(step, entries);
}

/** Handles the input `applied`: the state machine has applied all entries up to `index`. */
export function handleApplied(step: Step, index: LogIndex): void {
  const { applying } = step.state;
  if (index <= applying.applied) {
    return;
  }
  assert(index <= applying.handedOut, 'only entries that were handed out can be applied');
  applying.applied = index;
  for (let oldest = applying.batches[0]; oldest !== undefined && oldest.lastIndex <= index; ) {
    applying.batches.shift();
    applying.entries -= oldest.entries;
    applying.bytes -= oldest.bytes;
    oldest = applying.batches[0];
  }
}

function handOut(step: Step, entries: readonly Entry[]): void {
  const { applying } = step.state;
  const bytes = totalBytes(entries);
  step.pending.entriesToApply = entries;
  applying.handedOut = offsetIndex(applying.handedOut, entries.length);
  applying.batches.push({ lastIndex: applying.handedOut, entries: entries.length, bytes });
  applying.entries += entries.length;
  applying.bytes += bytes;
}
