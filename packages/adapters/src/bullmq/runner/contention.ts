/** A process uses its cache of a queue only after this many of its commits in a row have met no other writer. */
const uncontendedCommitsMin = 8;
/**
 * A commit from the cache does not queue behind other processes' conflicting transactions. So after this many of them,
 * one commit uses `transact`, which lets a waiting process go first.
 */
const cachedCommitsMax = 16;

/**
 * The result of an attempt to commit:
 *
 * - `cached`: a commit from the cache has succeeded.
 * - `uncontended`: `transact` has succeeded at its first attempt.
 * - `conflict`: `transact` has needed several attempts.
 * - `unchecked`: any other result, such as an error, a failed commit from the cache, or a batch without writes.
 */
export type CommitResult = 'cached' | 'uncontended' | 'conflict' | 'unchecked';

/** Predicts from this process's last commits to a queue whether the next one will conflict with another writer. */
export class Contention {
  #last: CommitResult = 'unchecked';
  #uncontendedCommits = 0;
  #cachedCommits = 0;

  get mayUseCache(): boolean {
    return this.#uncontendedCommits >= uncontendedCommitsMin && this.#cachedCommits < cachedCommitsMax;
  }

  get expectsConflict(): boolean {
    return this.#last === 'conflict';
  }

  note(result: CommitResult): void {
    this.#last = result;
    this.#uncontendedCommits =
      result === 'cached' || result === 'uncontended' ? this.#uncontendedCommits + 1 : 0;
    this.#cachedCommits = result === 'cached' ? this.#cachedCommits + 1 : 0;
  }
}
