import { assert } from './assert.ts';
import type { Entry, SnapshotDescription } from './entry.ts';
import type { EntryMemory } from './entry-memory.ts';
import { type LogIndex, noIndex, offsetIndex, type Term } from './identifiers.ts';
import type { TermRun } from './restored-state.ts';

/**
 * The core's in-memory view of the log: the newest entries, and the terms of all entries. The caller's storage holds the
 * older entries. The core reads only entry data from storage, never terms, so no protocol decision waits for the disk.
 */
export type Log = {
  /** The first entry in storage. A snapshot holds all earlier ones. */
  firstIndex: LogIndex;
  /** The term of the entry before `firstIndex`; 0 if there never was one, null if it is not known. */
  previousTerm: Term | null;
  /** The last entry; `firstIndex` - 1 while the log is empty. */
  lastIndex: LogIndex;
  /** Runs of entries with the same term, ascending by index and by term. The first run starts at `firstIndex`. */
  readonly termRuns: TermRun[];
  /** The newest entries: contiguous, ending at `lastIndex`. */
  readonly cache: Entry[];
  /** The sum of `entryBytes` over `cache`. */
  cacheBytes: number;
  /** Provides the buffers in which the data of newly appended entries is kept. */
  readonly memory: EntryMemory;
};

/** Roughly what an entry costs in memory and on the wire beside its data. */
const entryOverheadBytes = 32;
const addressBytes = 256;

/** The size of an entry, as counted against the limits of caches and replication windows. */
export function entryBytes(entry: Entry): number {
  switch (entry.kind) {
    case 'command':
      return entry.data.byteLength + entryOverheadBytes;
    case 'configuration':
      return entry.configuration.addresses.length * addressBytes + entryOverheadBytes;
    case 'no-op':
      return entryOverheadBytes;
  }
}

export function totalBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) {
    bytes += entryBytes(entry);
  }
  return bytes;
}

/** The bytes that count against `uncommittedMaxBytes`: those of a client's command. */
export function dataBytes(entry: Entry): number {
  return entry.kind === 'command' ? entry.data.byteLength : 0;
}

export function totalDataBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) {
    bytes += dataBytes(entry);
  }
  return bytes;
}

/** The term of the entry at `index`, or null if the log does not hold it. */
export function termAt(log: Log, index: LogIndex): Term | null {
  if (index > log.lastIndex || index < log.firstIndex) {
    return index === log.firstIndex - 1 ? log.previousTerm : null;
  }
  return log.termRuns[runAt(log, index)]?.term ?? null;
}

/** The term of the last entry (Raft, figure 2: lastLogTerm). */
export function lastTerm(log: Log): Term {
  const last = log.termRuns.at(-1);
  const term = last === undefined ? log.previousTerm : last.term;
  assert(term !== null, 'an empty log knows the term that it follows');
  return term;
}

/** Whether the candidate's log is at least as up-to-date as `log` (Raft, section 5.4.1). */
export function isUpToDate(log: Log, candidateLastTerm: Term, candidateLastIndex: LogIndex): boolean {
  const ownTerm = lastTerm(log);
  return (
    candidateLastTerm > ownTerm || (candidateLastTerm === ownTerm && candidateLastIndex >= log.lastIndex)
  );
}

/**
 * Searches backwards from `index`, inclusive, for an entry whose term is at most `term`. Returns that entry's index, or
 * 0 if there is none.
 *
 * A follower uses this function to compute the conflict hint that it sends when it rejects an append. The leader calls
 * the function with that hint to find where to probe next (Raft, end of section 5.3).
 */
export function lastIndexWithTermAtMost(log: Log, index: LogIndex, term: Term): LogIndex {
  const from = index < log.lastIndex ? index : log.lastIndex;
  if (from >= log.firstIndex) {
    let last = from;
    for (let run = runAt(log, from); run >= 0; run -= 1) {
      const candidate = log.termRuns[run];
      assert(candidate !== undefined, 'term runs cover the log');
      if (candidate.term <= term) {
        return last;
      }
      last = offsetIndex(candidate.firstIndex, -1);
    }
  }
  const previous = offsetIndex(log.firstIndex, -1);
  return previous <= index && log.previousTerm !== null && log.previousTerm <= term ? previous : noIndex;
}

export function firstCachedIndex(log: Log): LogIndex {
  return offsetIndex(log.lastIndex, 1 - log.cache.length);
}

/**
 * Returns the cached entries from `first` through `last`, limited to `maxEntries` entries and `maxBytes` bytes. The
 * first entry is returned even if it alone exceeds `maxBytes`. Returns null if the cache no longer holds `first`.
 */
export function cachedEntries(
  log: Log,
  first: LogIndex,
  last: LogIndex,
  maxEntries: number,
  maxBytes: number,
): readonly Entry[] | null {
  const start = first - firstCachedIndex(log);
  if (start < 0) {
    return null;
  }
  const limit = Math.min(last - first + 1, maxEntries, log.cache.length - start);
  let bytes = 0;
  let count = 0;
  for (; count < limit; count += 1) {
    const entry = log.cache[start + count];
    assert(entry !== undefined, 'the cache has no holes');
    bytes += entryBytes(entry);
    if (bytes > maxBytes && count > 0) {
      break;
    }
  }
  return log.cache.slice(start, start + count);
}

/** Appends entries that follow the last one. Their terms never decrease. */
export function extendLog(log: Log, entries: readonly Entry[]): void {
  let term = log.termRuns.at(-1)?.term ?? log.previousTerm ?? 0;
  for (const entry of log.memory.own(entries)) {
    assert(entry.index === log.lastIndex + 1, 'an appended entry follows the last one');
    assert(entry.term >= term, 'terms never decrease along a log');
    if (entry.term !== term || log.termRuns.length === 0) {
      log.termRuns.push({ term: entry.term, firstIndex: entry.index });
      term = entry.term;
    }
    log.cache.push(entry);
    log.cacheBytes += entryBytes(entry);
    log.lastIndex = entry.index;
  }
}

/** Removes the entry at the index `from` and all later entries. None of them may be committed. */
export function truncateLog(log: Log, from: LogIndex): void {
  assert(from >= log.firstIndex, 'a truncation stays within the log');
  const keep = Math.max(0, from - firstCachedIndex(log));
  for (const entry of log.cache.splice(keep)) {
    log.cacheBytes -= entryBytes(entry);
  }
  while ((log.termRuns.at(-1)?.firstIndex ?? 0) >= from) {
    log.termRuns.pop();
  }
  log.lastIndex = offsetIndex(from, -1);
}

/**
 * If the cache is larger than `maxBytes`, evicts its oldest entries, but none after the index `through`.
 *
 * Each eviction has to shift the remaining entries in the array. To avoid that cost at every call, this function leaves
 * headroom: it tries to shrink the cache to seven eighths of `maxBytes`.
 */
export function evictFromCache(log: Log, through: LogIndex, maxBytes: number): void {
  if (log.cacheBytes <= maxBytes) {
    return;
  }
  const target = maxBytes - maxBytes / 8;
  const evictable = through - firstCachedIndex(log) + 1;
  let count = 0;
  for (; count < evictable && log.cacheBytes > target; count += 1) {
    const entry = log.cache[count];
    assert(entry !== undefined, 'the cache has no holes');
    log.cacheBytes -= entryBytes(entry);
  }
  log.cache.splice(0, count);
}

/** Removes the entries up to `through`, which a snapshot holds. */
export function removeLogPrefix(log: Log, through: LogIndex): void {
  if (through < log.firstIndex) {
    return;
  }
  assert(through <= log.lastIndex, 'compaction stays within the log');
  const term = termAt(log, through);
  const cached = through - firstCachedIndex(log) + 1;
  if (cached > 0) {
    for (const entry of log.cache.splice(0, cached)) {
      log.cacheBytes -= entryBytes(entry);
    }
  }
  const keepFrom = offsetIndex(through, 1);
  const run = runAt(log, through);
  log.termRuns.splice(0, run);
  const first = log.termRuns[0];
  const second = log.termRuns[1];
  assert(first !== undefined, 'term runs cover the log');
  if (keepFrom > log.lastIndex || second?.firstIndex === keepFrom) {
    log.termRuns.shift();
  } else {
    log.termRuns[0] = { term: first.term, firstIndex: keepFrom };
  }
  log.previousTerm = term;
  log.firstIndex = keepFrom;
}

/** Empties the log, which then starts after the snapshot. */
export function resetLog(log: Log, snapshot: SnapshotDescription): void {
  log.firstIndex = offsetIndex(snapshot.index, 1);
  log.previousTerm = snapshot.term;
  log.lastIndex = snapshot.index;
  log.termRuns.length = 0;
  log.cache.length = 0;
  log.cacheBytes = 0;
}

/** The position in `termRuns` of the run that holds `index`, which must be in the log. */
function runAt(log: Log, index: LogIndex): number {
  let high = log.termRuns.length - 1;
  if ((log.termRuns[high]?.firstIndex ?? 0) <= index) {
    return high;
  }
  let low = 0;
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if ((log.termRuns[middle]?.firstIndex ?? 0) <= index) {
      low = middle;
    } else {
      high = middle - 1;
    }
  }
  return low;
}
