/** The cache is used after so many commits in a row that have met no other writer. */
const uncontendedCommitsMin = 8;
/** Commits from the cache take no turns. So after this many of them, one commit uses `transact`, which lets a waiting writer go first. */
const cachedCommitsMax = 16;

/** How an attempt to commit has ended. `calm` is a `transact` without a conflict. `unchecked` is any result that says nothing about other writers. */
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
    this.#uncontendedCommits = result === 'cached' || result === 'uncontended' ? this.#uncontendedCommits + 1 : 0;
    this.#cachedCommits = result === 'cached' ? this.#cachedCommits + 1 : 0;
  }
}
