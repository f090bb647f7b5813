import type { Entry, RaftCore } from '@quorate/raft';
import type { RecoveredLog } from '@quorate/storage';

/**
 * The terms of a member's log by index, which are enough to compare two logs. Entries that the member has compacted
 * stay in the mirror until its process ends.
 */
export class LogMirror {
  /** The terms from index `start` on, which is the index before the first entry. */
  #terms: number[] = [0];
  #start = 0;

  static of(recovered: RecoveredLog): LogMirror {
    const mirror = new LogMirror();
    mirror.reset(recovered.firstIndex - 1, recovered.previousTerm);
    for (const [position, run] of recovered.terms.entries()) {
      const next = recovered.terms[position + 1]?.firstIndex ?? recovered.lastIndex + 1;
      for (let index: number = run.firstIndex; index < next; index += 1) {
        mirror.#terms[index] = run.term;
      }
    }
    return mirror;
  }

  /** The index before the first known entry. */
  get startIndex(): number {
    return this.#start;
  }

  get lastIndex(): number {
    return this.#terms.length - 1;
  }

  /** The term of the entry at `index`, which may be the one before the first. Null if it is not known. */
  termAt(index: number): number | null {
    return this.#terms[index] ?? null;
  }

  /** Adds entries. They replace all entries from their first index on. */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first !== undefined) {
      this.truncate(first.index);
      for (const entry of entries) {
        this.#terms.push(entry.term);
      }
    }
  }

  /** Removes the entries from `index` on. */
  truncate(index: number): void {
    this.#terms.length = Math.min(this.#terms.length, index);
  }

  /** Empties the log because a snapshot has replaced it. The next entry comes after `index`. */
  reset(index: number, term: number): void {
    this.#terms = [];
    this.#terms[index] = term;
    this.#start = index;
  }

  /**
   * Repeats a change of the log before the core starts: the bootstrap entry, or the completed installation of a
   * snapshot.
   */
  restored(core: RaftCore): void {
    const { firstIndex, lastIndex, previousTerm, cache } = core.state.log;
    if (firstIndex - 1 > this.#start && lastIndex === firstIndex - 1) {
      this.reset(lastIndex, previousTerm ?? 0);
    } else {
      this.append(cache.filter((entry) => entry.index > this.lastIndex));
    }
  }

  copy(): LogMirror {
    const mirror = new LogMirror();
    mirror.#terms = this.#terms.slice();
    mirror.#start = this.#start;
    return mirror;
  }

  /** Whether the logs are equal in the range that both mirrors know. */
  equals(other: LogMirror): boolean {
    return this.firstDifference(other) === null;
  }

  /** The first index in that range at which the logs differ, or null. */
  firstDifference(other: LogMirror): number | null {
    const length = Math.max(this.#terms.length, other.#terms.length);
    for (let index = Math.max(this.#start, other.#start); index < length; index += 1) {
      if (this.#terms[index] !== other.#terms[index]) {
        return index;
      }
    }
    return null;
  }
}
