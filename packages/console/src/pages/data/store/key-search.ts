import { signal } from '@preact/signals';
import { overlaps } from '../../../api/permissions.ts';
import { type Key, keyOfText, typedKey } from './key.ts';
import { intersection, type KeyRange, prefixRange } from './key-range.ts';
import { type Excerpt, Needle } from './key-search-needle.ts';
import type { KeyStore, RawEntry } from './key-store.ts';

export type SearchOptions = {
  /** Only keys with this prefix are searched. */
  readonly prefix: Key;
  readonly text: string;
  /** Whether values are searched, too. */
  readonly inValues: boolean;
};

export type Hit = {
  readonly key: Key;
  /** The text around the place in the value. Null if the name has the text. */
  readonly excerpt: Excerpt | null;
};

export type SearchState = {
  readonly hits: readonly Hit[];
  /** The number of keys that were searched, of all that there are. */
  readonly searched: number;
  readonly total: number;
  /** All keys are searched as they were at this revision. */
  readonly revision: number;
  readonly status: 'running' | 'stopped' | 'done';
  readonly error: Error | null;
};

/** The search stops after so many more hits, until the user wants it to go on. */
const hitsInRun = 200;
/** Keys that begin with the text come first, but not more than these. */
const firstHitsMax = 50;

const nothingYet: SearchState = {
  hits: [],
  searched: 0,
  total: 0,
  revision: 0,
  status: 'running',
  error: null,
};

/**
 * Looks for a text in keys and values. It reads them in parts as they were at one revision, so that it needs little memory
 * and misses nothing.
 */
export class KeySearch {
  readonly options: SearchOptions;
  readonly #store: Pick<KeyStore, 'count' | 'stream'>;
  readonly #needle: Needle;
  readonly #state = signal(nothingYet);
  /** How much of a name is skipped. A text that is only a part of the prefix would be found in every key. */
  readonly #skipped: number;
  readonly #readable: () => Promise<readonly KeyRange[]>;
  #ranges: readonly KeyRange[] = [];
  #round: number | null = null;
  /** Where the search goes on. */
  #next: Key;
  #running: AbortController | null = null;

  /** `readable` returns the ranges that the user may read, in order. Only these are searched. */
  constructor(
    store: Pick<KeyStore, 'count' | 'stream'>,
    options: SearchOptions,
    readable: () => Promise<readonly KeyRange[]>,
  ) {
    this.#readable = readable;
    this.#store = store;
    this.options = options;
    this.#needle = new Needle(options.text);
    const spare = options.prefix.length - keyOfText(options.text).length;
    this.#skipped = spare > 0 ? spare + 1 : 0;
    this.#next = options.prefix;
  }

  /** Whether the text occurs within the prefix, where it does not count. */
  get isInPrefix(): boolean {
    return this.#skipped > 0 && this.#needle.find(this.options.prefix) !== null;
  }

  /** Components that read this are drawn again after a change. */
  get state(): SearchState {
    return this.#state.value;
  }

  /** Searches the keys as they are now, unless the hits are from this `round` already. */
  async start(round: number): Promise<void> {
    if (round === this.#round && this.state.revision !== 0) return;
    this.stop();
    this.#round = round;
    this.#next = this.options.prefix;
    this.#state.value = nothingYet;
    await this.run();
  }

  stop(): void {
    if (this.#running === null) return;
    this.#running.abort();
    this.#running = null;
    this.#change({ status: 'stopped' });
  }

  /** Searches until it is stopped, or has many hits, or everything was searched. */
  async run(): Promise<void> {
    if (this.#running !== null) return;
    this.#running = new AbortController();
    const { signal } = this.#running;
    this.#change({ status: 'running', error: null });
    try {
      if (this.state.revision === 0) await this.#begin(signal);
      const isDone = await this.#goOn(signal);
      signal.throwIfAborted();
      this.#change({ status: isDone ? 'done' : 'stopped' });
    } catch (error) {
      // Another run may own the state by now.
      if (signal.aborted) return;
      this.#change({ status: 'stopped', error: error as Error });
    }
    this.#running = null;
  }

  /** Finds keys that begin with the text, whether or not it begins with the prefix. */
  async #begin(signal: AbortSignal): Promise<void> {
    const { prefix, text } = this.options;
    const whole = prefixRange(prefix);
    const readable = partsIn(await this.#readable(), whole);
    // If the user may read none of the keys, the member says so.
    this.#ranges = readable.length > 0 ? readable : [whole];
    let [total, revision] = [0, 0];
    for (const range of this.#ranges) {
      const counted = await this.#store.count(range, signal, revision);
      total += counted.count;
      revision ||= counted.revision;
    }
    const typed = typedKey(text);
    const start = typed.startsWith(prefix) ? typed : prefix + typed;
    const hits: Hit[] = [];
    for await (const part of this.#stream(prefixRange(start), revision, true, signal)) {
      hits.push(...part.map(({ key }) => ({ key: atob(key), excerpt: null })));
      if (hits.length >= firstHitsMax) break;
    }
    signal.throwIfAborted();
    this.#change({ total, revision, hits: hits.slice(0, firstHitsMax) });
  }

  /** Returns whether everything was searched. */
  async #goOn(signal: AbortSignal): Promise<boolean> {
    const { prefix, inValues } = this.options;
    const { revision } = this.state;
    const range = { ...prefixRange(prefix), start: this.#next };
    const known = new Set(this.state.hits.map(({ key }) => key));
    const found: Hit[] = [];
    const hitsMax = this.state.hits.length + hitsInRun;
    let { searched } = this.state;
    for await (const part of this.#stream(range, revision, !inValues, signal)) {
      signal.throwIfAborted();
      for (const entry of part) {
        const hit = this.#hitOf(entry);
        if (hit !== null && !known.has(hit.key)) found.push(hit);
      }
      searched += part.length;
      const last = part.at(-1);
      if (last !== undefined) this.#next = `${atob(last.key)}\0`;
      this.#change({ searched, ...(found.length > 0 && { hits: [...this.state.hits, ...found.splice(0)] }) });
      if (this.state.hits.length >= hitsMax) return false;
    }
    return true;
  }

  async *#stream(range: KeyRange, revision: number, keysOnly: boolean, signal: AbortSignal) {
    for (const part of partsIn(this.#ranges, range))
      yield* this.#store.stream(part, { revision, keysOnly }, signal);
  }

  #hitOf({ key, value }: RawEntry): Hit | null {
    const name = atob(key);
    if (this.#needle.find(name.slice(this.#skipped)) !== null) return { key: name, excerpt: null };
    const excerpt = value === undefined ? null : this.#needle.find(atob(value));
    return excerpt === null ? null : { key: name, excerpt };
  }

  #change(changed: Partial<SearchState>): void {
    this.#state.value = { ...this.#state.value, ...changed };
  }
}

function partsIn(ranges: readonly KeyRange[], wanted: KeyRange): readonly KeyRange[] {
  return ranges.filter((range) => overlaps([range], wanted)).map((range) => intersection(range, wanted));
}
