/** A lane uses its cache only after this many commits in a row have met no other writer. */
const uncontendedCommitsMin = 8;
/**
 * Commits from the cache do not take turns with other processes. So after this many of them, one commit uses
 * `transact`, which lets a waiting process go first.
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

/** Predicts from a lane's last commits whether the next one will meet another writer. */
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
