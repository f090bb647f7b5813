import type { CallOptions, KeyValue, QuorateClient, ReadOptions } from '@quorate/client';

/**
 * Combines concurrent reads of single keys into one `getMany`. A request for each key would crowd out the client's
 * other calls.
 */
export class KeyReader {
  readonly #client: QuorateClient;
  readonly #options: CallOptions & ReadOptions;
  readonly #entries = new Map<string, Promise<KeyValue | null>>();
  /** The keys that the next request will read. */
  #wanted: { readonly keys: string[]; readonly entries: Promise<(KeyValue | null)[]> } | null = null;

  constructor(client: QuorateClient, options: CallOptions & ReadOptions) {
    this.#client = client;
    this.#options = options;
  }

  /** Reads a key. Later calls for the same key return the first result. */
  get(key: string): Promise<KeyValue | null> {
    const entry = this.#entries.get(key) ?? this.#fetch(key);
    this.#entries.set(key, entry);
    return entry;
  }

  async #fetch(key: string): Promise<KeyValue | null> {
    const keys: string[] = [];
    const wanted = (this.#wanted ??= {
      keys,
      // Wait for `nextTick`, because the operations of a batch reach their reads after different numbers of microtasks.
      entries: new Promise((resolve) => process.nextTick(resolve)).then(async () => {
        this.#wanted = null;
        return this.#client.getMany(keys, { ...this.#options, chunked: true });
      }),
    });
    const index = wanted.keys.push(key) - 1;
    return (await wanted.entries)[index] ?? null;
  }
}
