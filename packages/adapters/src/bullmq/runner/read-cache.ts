import { compare, type Comparison } from '@quorate/client';
import { type QueueKeys, states } from '../store/layout.ts';
import type { Write } from './draft.ts';
import { isBefore } from './key-span.ts';

const entriesMax = 512;
const cacheMaxBytes = 1024 * 1024;
/** When a job is read, the jobs that follow it in its index are read into the cache too, up to these limits. */
const aheadJobsMax = 32;
const aheadMaxBytes = 256 * 1024;

/** A cached key. If the key does not exist in the store, `text` is null and `modRevision` is 0. */
export type Cached = { readonly text: string | null; readonly modRevision: number };

/**
 * The first keys of an index at `revision`, without those that the commits of this cache's owner have deleted since.
 * The list covers the index up to the key `last`, or the whole index if `last` is null.
 */
export type Head = { readonly keys: Set<string>; readonly last: string | null; readonly revision: number };

/**
 * Caches the keys of one queue that a process's producers, or its workers, have read and written. Any entry may be
 * stale, so a result is valid only after a commit has checked its reads.
 */
export class ReadCache {
  readonly #queue: QueueKeys;
  readonly #indexes: ReadonlySet<string>;
  /** The cached keys, oldest first, which is the order in which they are evicted. */
  readonly #entries = new Map<string, Cached>();
  readonly #heads = new Map<string, Head>();
  /**
   * The event keys that this process's recent commits have written. If one is missing, a restore has undone that
   * commit, and the cache is wrong. `conditions` checks that.
   */
  #eventsKeys: string[] = [];
  #bytes = 0;
  /** Estimates the size of the largest recent entry, which limits how many jobs are read ahead. */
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
    // Halve the estimate with each job, so that more jobs are read ahead again after jobs have become smaller.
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

  /** Caches the first keys of a range, but only if the range is the index of one of this queue's job states. */
  setHead(prefix: string, head: Head): void {
    if (this.#indexes.has(prefix)) this.#heads.set(prefix, head);
  }

  /**
   * Returns the keys to read ahead. If `key` is the data or status of a job near the start of an index, those are the
   * same keys of the next jobs, unless they are cached already.
   */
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

  /**
   * Applies a commit's writes to the cache. `revision` is null after `transact`, which does not return it. The written
   * keys are then evicted.
   */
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
   * Returns comparisons that fail if a restore from a backup has undone a commit that the cache reflects. The usual
   * checks of the reads would miss that, because a restore brings deleted keys back with their old revisions.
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
