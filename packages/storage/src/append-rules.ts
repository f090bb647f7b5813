import assert from 'node:assert/strict';
import type { Entry, HardState, LogIndex } from '@quorate/raft';
import type { LogImage } from './log-image.ts';
import { entryDataMaxBytes } from './record.ts';

/** One durable write. The Raft core's `Persist` has this type, too. */
export type LogWrite = {
  /** The new hard state, or null if it did not change. */
  readonly hardState: HardState | null;
  /** Consecutive entries. They replace all entries from the first one's index on. */
  readonly entries: readonly Entry[];
  /** False only if nothing but the commit index changed. It may then reach the disk together with a later write. */
  readonly sync: boolean;
};

/** The state of the log after all writes so far, including those that are not on the disk yet. */
export type AppendPosition = { hardState: HardState; lastIndex: LogIndex };

/**
 * Asserts that a write may follow the log's current content, and updates `position`. A violation is a bug of the caller
 * that could lose acknowledged data, so this runs before anything is written.
 *
 * Error messages are built only on failure, because this check runs for every write.
 */
export function checkWrite(write: LogWrite, position: AppendPosition, image: LogImage): void {
  const before = position.hardState;
  const after = followSnapshot(before, write.hardState ?? before, image);
  checkHardState(before, after);
  if (!write.sync && (write.entries.length > 0 || after.term !== before.term || after.vote !== before.vote)) {
    assert.fail('only the commit index may be written without being made durable');
  }
  checkEntries(write.entries, after, before.commit, position, image);
  const lastIndex = write.entries.at(-1)?.index ?? position.lastIndex;
  if (after.commit > lastIndex) {
    assert.fail(`the commit index ${after.commit} is beyond the last entry, ${lastIndex}`);
  }
  position.hardState = after;
  position.lastIndex = lastIndex;
}

/**
 * Raises a stale commit index to the snapshot's index, because the entries in a snapshot are committed. A write that
 * was prepared before the snapshot replaced the log, such as a vote, may still carry the old commit index.
 */
function followSnapshot(before: HardState, after: HardState, image: LogImage): HardState {
  const isOverdue = after.commit < before.commit && before.commit === image.snapshot?.index;
  return isOverdue ? { ...after, commit: before.commit } : after;
}

function checkHardState(before: HardState, after: HardState): void {
  if (after.term < before.term) assert.fail(`the term went back from ${before.term} to ${after.term}`);
  if (after.term === before.term && before.vote !== null && after.vote !== before.vote) {
    assert.fail(`the vote in term ${after.term} changed from ${before.vote} to ${after.vote}`);
  }
  if (after.commit < before.commit) {
    assert.fail(`the commit index went back from ${before.commit} to ${after.commit}`);
  }
}

function checkEntries(
  entries: readonly Entry[],
  hardState: HardState,
  committed: LogIndex,
  position: AppendPosition,
  image: LogImage,
): void {
  const first = entries[0];
  if (first === undefined) return;
  const { firstIndex } = image.entries;
  if (first.index <= committed || first.index < firstIndex || first.index > position.lastIndex + 1) {
    assert.fail(
      `entry ${first.index} does not fit: the log has ${firstIndex} to ${position.lastIndex}, committed up to ${committed}`,
    );
  }
  let { term } = first;
  let index: number = first.index;
  for (const entry of entries) {
    if (entry.index !== index) assert.fail(`entry ${entry.index} follows instead of ${index}`);
    if (entry.term < term || entry.term > hardState.term) {
      assert.fail(`entry ${index} has term ${entry.term}, after ${term}, in term ${hardState.term}`);
    }
    if (entry.kind === 'command' && entry.data.length > entryDataMaxBytes) {
      assert.fail(`entry ${index} has ${entry.data.length} bytes; the most is ${entryDataMaxBytes}`);
    }
    term = entry.term;
    index += 1;
  }
}
