import { signal } from '@preact/signals';
import { bytesOfKey, type Key, keyOfText, typedKey } from './key.ts';
import { prefixRange } from './key-range.ts';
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
  readonly excerpt: string | null;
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
/** How often the page is drawn again, in milliseconds. */
const progressMs = 100;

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
 * and misses nothing. The case of the letters A to Z does not matter.
 */
export class KeySearch {
  readonly options: SearchOptions;
  readonly #store: Pick<KeyStore, 'count' | 'stream'>;
  readonly #needle: Needle;
  readonly #state = signal(nothingYet);
  /** Where the search goes on. */
  #next: Key;
  #running: AbortController | null = null;

  constructor(store: Pick<KeyStore, 'count' | 'stream'>, options: SearchOptions) {
    this.#store = store;
    this.options = options;
    this.#needle = new Needle(options);
    this.#next = options.prefix;
  }

  /** Components that read this are drawn again after a change. */
  get state(): SearchState {
    return this.#state.value;
  }

  stop(): void {
    this.#running?.abort();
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
      this.#change({ status: isDone ? 'done' : 'stopped' });
    } catch (error) {
      this.#change({ status: 'stopped', error: signal.aborted ? null : (error as Error) });
    }
    this.#running = null;
  }

  /** Finds keys that begin with the text, whether or not it begins with the prefix. */
  async #begin(signal: AbortSignal): Promise<void> {
    const { prefix, text } = this.options;
    const { count, revision } = await this.#store.count(prefixRange(prefix), signal);
    const typed = typedKey(text);
    const start = typed.startsWith(prefix) ? typed : prefix + typed;
    const hits: Hit[] = [];
    for await (const part of this.#store.stream(prefixRange(start), { revision, keysOnly: true }, signal)) {
      hits.push(...part.map(({ key }) => ({ key: atob(key), excerpt: null })));
      if (hits.length >= firstHitsMax) break;
    }
    this.#change({ total: count, revision, hits: hits.slice(0, firstHitsMax) });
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
    let shownMs = performance.now();
    for await (const part of this.#store.stream(range, { revision, keysOnly: !inValues }, signal)) {
      for (const entry of part) {
        const hit = this.#needle.find(entry);
        if (hit !== null && !known.has(hit.key)) found.push(hit);
      }
      searched += part.length;
      const last = part.at(-1);
      if (last !== undefined) this.#next = `${atob(last.key)}\0`;
      const isEnough = this.state.hits.length + found.length >= hitsMax;
      if (isEnough || found.length > 0 || performance.now() - shownMs > progressMs) {
        this.#change({ searched, hits: [...this.state.hits, ...found.splice(0)] });
        shownMs = performance.now();
      }
      if (isEnough) return false;
    }
    this.#change({ searched });
    return true;
  }

  #change(changed: Partial<SearchState>): void {
    this.#state.value = { ...this.#state.value, ...changed };
  }
}

/** The text that is searched. */
class Needle {
  readonly #text: string;
  readonly #bytes: string;
  /** What all searched keys begin with is no hit. */
  readonly #prefixLength: number;

  constructor({ text, prefix }: SearchOptions) {
    this.#prefixLength = prefix.length;
    this.#text = text.toLowerCase();
    this.#bytes = keyOfText(text).toLowerCase();
  }

  find({ key, value }: RawEntry): Hit | null {
    const name = atob(key);
    if (this.#excerptOf(name.slice(this.#prefixLength)) !== null) return { key: name, excerpt: null };
    const excerpt = value === undefined ? null : this.#excerptOf(atob(value));
    return excerpt === null ? null : { key: name, excerpt };
  }

  /** Most bytes are not decoded: that would take most of the time. */
  #excerptOf(bytes: string): string | null {
    const place = bytes.toLowerCase().indexOf(this.#bytes);
    if (place === -1) return null;
    const around = bytes.slice(Math.max(0, place - 40), place + this.#bytes.length + 80);
    const text = decoder.decode(bytesOfKey(around));
    // Different characters may have bytes that only seem to differ in their case.
    return text.toLowerCase().includes(this.#text) ? text : null;
  }
}

/** It also takes bytes that are not text, and pieces of characters. */
const decoder = new TextDecoder();
