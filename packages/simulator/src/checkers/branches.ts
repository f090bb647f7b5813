import type { Report } from '../cluster/run-observer.ts';
import type { Holding } from './one-timeline.ts';

/** A state of the store, with the states that follow it by one write. */
type State = Map<string, State>;

/** The moment at which a read began. */
export type ReadStart = { readonly acknowledgedCount: number; readonly abandoned: ReadonlySet<string> };

/**
 * Checks a timeline that may branch, because members run on old copies. Each write puts a new key, so the states form a tree.
 * No state mixes two branches, and the cluster serves one branch at a time.
 */
export class Branches {
  readonly #report: Report;
  readonly #root: State = new Map();
  /** For each write, its entries that leaders have made and that no state has yet. A retry can make a second one. */
  readonly #unusedEntries = new Map<string, number>();
  readonly #applied = new Set<string>();
  readonly #acknowledged = new Set<string>();
  /** The acknowledged writes that a read has lacked since the volumes last changed. A change replaces the set. */
  #abandoned = new Set<string>();
  #count = 1;

  constructor(report: Report) {
    this.#report = report;
  }

  /** The number of branches with writes. */
  get count(): number {
    return this.#count;
  }

  get acknowledged(): ReadonlySet<string> {
    return this.#acknowledged;
  }

  /** The writes that any member has applied. */
  get applied(): ReadonlySet<string> {
    return this.#applied;
  }

  /** A leader has made an entry with this write. */
  propose(key: string): void {
    this.#unusedEntries.set(key, (this.#unusedEntries.get(key) ?? 0) + 1);
  }

  acknowledge(key: string): void {
    this.#acknowledged.add(key);
  }

  /** The operator has changed a volume, so the cluster may go on with another branch. */
  changeVolumes(): void {
    this.#abandoned = new Set();
  }

  /** Checks a state, and returns its writes. An entry follows the same writes wherever it is. */
  observe({ who, keys }: Pick<Holding, 'who' | 'keys'>): readonly string[] {
    let state = this.#root;
    for (const [at, key] of keys.entries()) {
      const next: State = state.get(key) ?? new Map();
      if (!state.has(key)) {
        const unused = this.#unusedEntries.get(key) ?? 0;
        if (unused === 0) this.#fail(`${who} has ${key} after ${keys[at - 1]}, which is of another branch`);
        this.#unusedEntries.set(key, unused - 1);
        this.#applied.add(key);
        if (state.size > 0) this.#count += 1;
        state.set(key, next);
      }
      state = next;
    }
    return keys;
  }

  beginRead(): ReadStart {
    return { acknowledgedCount: this.#acknowledged.size, abandoned: new Set(this.#abandoned) };
  }

  /**
   * Checks a linearizable read during which no volume has changed. Returns the acknowledged writes that it lacks. No later read
   * may have one of those, unless another majority has it, which can serve without the members of this read.
   */
  observeRead(
    holding: Pick<Holding, 'who' | 'keys'>,
    start: ReadStart,
    isOfRivalMajority: (key: string) => boolean = () => false,
  ): readonly string[] {
    const keys = new Set(this.observe(holding));
    const revived = holding.keys.find((key) => start.abandoned.has(key));
    if (revived !== undefined)
      this.#fail(`${holding.who} serves ${revived}, while the cluster also serves a branch without it`);
    const missing = [...this.#acknowledged].slice(0, start.acknowledgedCount).filter((key) => !keys.has(key));
    for (const key of missing) if (!isOfRivalMajority(key)) this.#abandoned.add(key);
    return missing;
  }

  #fail(explanation: string): void {
    this.#report({ property: 'branches', explanation });
  }
}
