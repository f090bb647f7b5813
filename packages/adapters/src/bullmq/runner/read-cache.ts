import { compare, type Comparison } from '@quorate/client';
import { type QueueKeys, states } from '../store/layout.ts';
import type { Write } from './draft.ts';
import { isBefore } from './key-span.ts';

const entriesMax = 512;
const cacheMaxBytes = 1024 * 1024;
/** A read of a job also reads ahead the next jobs of its index, up to these limits. */
const aheadJobsMax = 32;
const aheadMaxBytes = 256 * 1024;

/** A missing key has no text, and the revision 0. */
export type Cached = { readonly text: string | null; readonly modRevision: number };

/** The keys that a range had at a revision, up to `last`, without those that the lane has deleted. `last` is null for all keys. */
export type Head = { readonly keys: Set<string>; readonly last: string | null; readonly revision: number };

/** What one lane has read and written. Any of it may be outdated, so it counts only once a commit has checked it. */
export class ReadCache {
  readonly #queue: QueueKeys;
  readonly #indexes: ReadonlySet<string>;
  /** The oldest first. */
  readonly #entries = new Map<string, Cached>();
  readonly #heads = new Map<string, Head>();
  /** The keys for events of the last commit from the cache, and of the commits since. */
  #eventsKeys: string[] = [];
  #bytes = 0;
  /** About the size of the largest recent entry. */
  #largestBytes = aheadMaxBytes;

  constructor(queue: QueueKeys) {
    this.#queue = queue;
    this.#indexes = new Set(states.map((state) => queue.index(state)));
  }

  get(key: string): Cached | undefined {
    return this.#entries.get(key);
  }

  set(key: string, entry: Cached): void {
    this.#delete(key);
    this.#entries.set(key, entry);
    this.#bytes += sizeOf(key, entry);
    // After jobs have become smaller, more of them are read ahead again.
    if (key.startsWith(this.#queue.job(''))) this.#largestBytes /= 2;
    this.#largestBytes = Math.max(this.#largestBytes, sizeOf(key, entry));
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size <= entriesMax && this.#bytes <= cacheMaxBytes) break;
      this.#delete(oldest);
    }
  }

  head(prefix: string): Head | undefined {
    return this.#heads.get(prefix);
  }

  /** Keeps only the heads of the queue's indexes. */
  setHead(prefix: string, head: Head): void {
    if (this.#indexes.has(prefix)) this.#heads.set(prefix, head);
  }

  /** For a key of a job near the head of an index, returns the corresponding keys of the next jobs that are not cached. */
  following(key: string): string[] {
    const folder = [this.#queue.job(''), this.#queue.status('')].find((each) => key.startsWith(each));
    if (folder === undefined) return [];
    const name = key.slice(folder.length - 1);
    const count = Math.min(aheadJobsMax, Math.floor(aheadMaxBytes / this.#largestBytes));
    for (const { keys } of this.#heads.values()) {
      const entries = [...keys];
      const next = entries.findIndex((entry) => entry.endsWith(name)) + 1;
      if (next === 0) continue;
      const names = entries.slice(next, next + count).map((entry) => entry.slice(entry.lastIndexOf('/') + 1));
      return names.map((each) => folder + each).filter((each) => !this.#entries.has(each));
    }
    return [];
  }

  /** Applies a commit's writes to the cache. `revision` is null after `transact`, which does not return the revision. */
  apply(writes: readonly Write[], revision: number | null): void {
    const events = writes.find(({ key, value }) => value !== null && key.startsWith(this.#queue.events));
    if (events === undefined) return this.clear();
    this.#eventsKeys = revision === null ? [...this.#eventsKeys, events.key] : [events.key];
    for (const { key, value } of writes) {
      if (value === null || revision === null) this.#delete(key);
      else if (this.#entries.has(key)) this.set(key, { text: value, modRevision: revision });
      for (const [prefix, { keys, last }] of this.#heads) {
        if (value === null) keys.delete(key);
        else if (key.startsWith(prefix) && (last === null || !isBefore(last, key)))
          this.#heads.delete(prefix);
      }
    }
  }

  /**
   * These comparisons fail if a restore has undone a commit that was applied to the cache. The checks of the reads would miss that,
   * because a restore brings deleted keys back with their old revisions.
   */
  conditions(): Comparison[] {
    return this.#eventsKeys.map((key) => compare(key, 'version', '>', 0));
  }

  clear(): void {
    this.#eventsKeys = [];
    this.#entries.clear();
    this.#heads.clear();
    this.#bytes = 0;
  }

  #delete(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    this.#bytes -= sizeOf(key, entry);
  }
}

function sizeOf(key: string, { text }: Cached): number {
  return key.length + (text?.length ?? 0);
}
