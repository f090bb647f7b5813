/** The cache is used after so many commits in a row that have met no other writer. */
const calmCommitsMin = 8;
/** Commits from the cache take no turns. So after this many of them, one commit uses `transact`, which lets a waiting writer go first. */
const cachedCommitsMax = 16;

/** How an attempt to commit has ended. `calm` is a `transact` without a conflict. `unchecked` is any end that says nothing about other writers. */
export type CommitEnd = 'cached' | 'calm' | 'conflict' | 'unchecked';

/** Predicts from a lane's last commits whether the next one will meet another writer. */
export class Contention {
  #last: CommitEnd = 'unchecked';
  #calmCommits = 0;
  #cachedCommits = 0;

  get mayUseCache(): boolean {
    return this.#calmCommits >= calmCommitsMin && this.#cachedCommits < cachedCommitsMax;
  }

  get expectsConflict(): boolean {
    return this.#last === 'conflict';
  }

  note(end: CommitEnd): void {
    this.#last = end;
    this.#calmCommits = end === 'cached' || end === 'calm' ? this.#calmCommits + 1 : 0;
    this.#cachedCommits = end === 'cached' ? this.#cachedCommits + 1 : 0;
  }
}
