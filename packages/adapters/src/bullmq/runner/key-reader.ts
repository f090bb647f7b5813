import type { CallOptions, KeyValue, QuorateClient, ReadOptions } from '@quorate/client';

/** Keys that are asked for together share requests. One request for each would crowd out the client's other calls. */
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

  /** Reads each key only once. */
  get(key: string): Promise<KeyValue | null> {
    const entry = this.#entries.get(key) ?? this.#fetch(key);
    this.#entries.set(key, entry);
    return entry;
  }

  async #fetch(key: string): Promise<KeyValue | null> {
    const keys: string[] = [];
    const wanted = (this.#wanted ??= {
      keys,
      // The operations of a batch ask after different numbers of microtasks.
      entries: new Promise((resolve) => process.nextTick(resolve)).then(async () => {
        this.#wanted = null;
        return this.#client.getMany(keys, { ...this.#options, chunked: true });
      }),
    });
    const index = wanted.keys.push(key) - 1;
    return (await wanted.entries)[index] ?? null;
  }
}
