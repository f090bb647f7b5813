import { Needle } from '../../data/store/key-search-needle.ts';
import type { Change } from './change.ts';

/** Which changes a user wants to see. */
export type ChangeFilter = {
  /** A part of the key. Empty: all keys. */
  readonly text: string;
  readonly kind: 'all' | Change['kind'];
};

export const noFilter: ChangeFilter = { text: '', kind: 'all' };

type Limits = { readonly shownMax: number; readonly keptMax: number };

/** The latest changes. The filter chooses which are shown, and removes none. */
export class RecentChanges {
  readonly #limits: Limits;
  /** The latest changes, whatever the filter is. */
  #kept: Change[] = [];
  /** The latest that pass the filter. A rare one stays here after it has left `#kept`. */
  #passing: Change[] = [];
  #filter: ChangeFilter = noFilter;
  #needle = new Needle('');
  #passed = 0;
  #seen = 0;
  #unsearched = 0;

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  get filter(): ChangeFilter {
    return this.#filter;
  }

  set filter(filter: ChangeFilter) {
    this.#filter = filter;
    this.#needle = new Needle(filter.text);
    this.#passing = this.#kept.filter((change) => this.#passes(change));
    this.#passed = this.#passing.length;
    this.#unsearched = this.#seen - this.#kept.length;
  }

  /** The latest ones that pass the filter, newest first. */
  get latest(): readonly Change[] {
    return this.#passing.slice(-this.#limits.shownMax).reverse();
  }

  /** How many were seen, whatever the filter is. */
  get seen(): number {
    return this.#seen;
  }

  /** How many have passed the filter. */
  get passed(): number {
    return this.#passed;
  }

  /** How many of the oldest changes were no longer kept when the filter was set. */
  get unsearched(): number {
    return this.#unsearched;
  }

  add(changes: readonly Change[]): void {
    this.#seen += changes.length;
    for (const change of changes) {
      this.#kept.push(change);
      if (!this.#passes(change)) continue;
      this.#passed += 1;
      this.#passing.push(change);
    }
    // Rarely, so that each change costs little.
    const { keptMax, shownMax } = this.#limits;
    if (this.#kept.length > 2 * keptMax) this.#kept = this.#kept.slice(-keptMax);
    if (this.#passing.length > 2 * shownMax) this.#passing = this.#passing.slice(-shownMax);
  }

  clear(): void {
    this.#kept = [];
    this.#seen = 0;
    this.filter = this.#filter;
  }

  #passes({ keyBase64, kind }: Change): boolean {
    if (this.#filter.kind !== 'all' && kind !== this.#filter.kind) return false;
    return this.#filter.text === '' || this.#needle.find(atob(keyBase64)) !== null;
  }
}
