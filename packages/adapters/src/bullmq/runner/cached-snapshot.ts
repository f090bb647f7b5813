import type { CallOptions, QuorateClient } from '@quorate/client';
import { batchOperationsMax } from '../store/queue-transaction.ts';
import { KeyReader } from './key-reader.ts';
import { type KeySpan, spanOf } from './key-span.ts';
import type { RangeBounds } from './range-bounds.ts';
import type { Cached, Head, ReadCache } from './read-cache.ts';
import { ReadChecks } from './read-checks.ts';
import type { Snapshot } from './snapshots.ts';

/**
 * The cache keeps the first keys of each index, such as those of the next waiting jobs. This list is called the *head*.
 * It is read again when it has fewer keys than this, which a full batch needs.
 */
const headKeysMin = batchOperationsMax + 1;
const headKeysMax = 3 * headKeysMin;

/**
 * Thrown if an operation needs more keys of an index than the cache has. The batch then runs again without the cache.
 */
export class BeyondHead extends Error {}

export type CachedSource = {
  readonly client: QuorateClient;
  readonly cache: ReadCache;
  readonly bounds: RangeBounds;
  readonly callOptions: CallOptions;
};

/**
 * Reads from this process's cache of a queue, and reads uncached keys at the latest revision. The values can be stale
 * or inconsistent, so the commit must include the comparisons of `checks`.
 */
export class CachedSnapshot implements Snapshot {
  revision = 0;
  readonly checks = new ReadChecks();
  readonly #source: CachedSource;
  readonly #reader: KeyReader;
  readonly #entries = new Map<string, Promise<Cached>>();
  readonly #heads = new Map<string, Promise<Head>>();

  constructor(source: CachedSource) {
    this.#source = source;
    this.#reader = new KeyReader(source.client, source.callOptions);
  }

  get comparisons(): number {
    return this.checks.count;
  }

  async get(key: string): Promise<string | null> {
    const entry = this.#entries.get(key) ?? this.#load(key);
    this.#entries.set(key, entry);
    const { text, modRevision } = await entry;
    this.checks.addKey(key, modRevision);
    this.revision = Math.max(this.revision, modRevision);
    return text;
  }

  pin(prefix: string): Promise<Head> {
    const head = this.#heads.get(prefix) ?? this.#loadHead(prefix);
    this.#heads.set(prefix, head);
    return head;
  }

  async *keys(span: KeySpan): AsyncGenerator<string, void> {
    const head = await (span.from === span.prefix ? this.pin(span.prefix) : this.#readHead(span));
    yield* this.checks.range(span, head.revision, head.keys);
    if (head.last !== null) throw new BeyondHead();
  }

  async #load(key: string): Promise<Cached> {
    const { cache } = this.#source;
    const known = cache.get(key);
    if (known !== undefined) return known;
    const following = cache.following(key).filter((each) => !this.#entries.has(each));
    const reads = [key, ...following].map(async (each) => {
      const stored = await this.#reader.get(each);
      const entry = { text: stored?.text() ?? null, modRevision: stored?.modRevision ?? 0 };
      cache.set(each, entry);
      return entry;
    });
    for (const [index, each] of following.entries())
      this.#entries.set(each, reads[index + 1] as Promise<Cached>);
    return (await Promise.all(reads))[0] as Cached;
  }

  async #loadHead(prefix: string): Promise<Head> {
    const { cache } = this.#source;
    const known = cache.head(prefix);
    const head =
      known !== undefined && isEnough(known) ? known : await this.#readHead(spanOf(prefix, prefix));
    cache.setHead(prefix, head);
    return head;
  }

  async #readHead(span: KeySpan, mayBeBounded = true): Promise<Head> {
    const { client, bounds, callOptions } = this.#source;
    const bound = mayBeBounded ? await bounds.of(span, callOptions) : null;
    const options = { limit: headKeysMax, keysOnly: true, ...callOptions };
    const page = await client.rangePage({ from: span.from, to: bound ?? span.to }, options);
    const keys = page.items.map((entry) => entry.keyText());
    const last = page.more ? (keys.at(-1) as string) : bound;
    const head = { keys: new Set(keys), last, revision: page.revision };
    if (isEnough(head)) return head;
    bounds.notePassed(span.prefix);
    return this.#readHead(span, false);
  }
}

function isEnough({ keys, last }: Head): boolean {
  return last === null || keys.size >= headKeysMin;
}
