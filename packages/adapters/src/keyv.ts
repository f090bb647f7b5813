import { OptionNames } from '@quorate/client/internal';
import { adapterNames, type AdapterOptions, adapterSpellings, KeySpace } from './key-space.ts';

export type QuorateKeyvOptions = AdapterOptions & {
  /** Separates the entries of this store from those of others. Keyv sets it to its own namespace, if it has one. */
  readonly namespace?: string;
};

const keyvOptions = new OptionNames<QuorateKeyvOptions>(
  { ...adapterNames, namespace: true },
  { spellings: adapterSpellings, notes: { ttl: 'Give it to Keyv.' } },
);

type Entry = {
  readonly key: string;
  readonly value: unknown;
  /** In milliseconds. */
  readonly ttl?: number | undefined;
};

/**
 * A storage adapter for Keyv 5 and 6: `new Keyv({ store: new QuorateKeyv({ client }) })`.
 *
 * Give each Keyv a store of its own, because a store has one namespace. Values can have 1.5 MiB, unless the cluster is
 * configured otherwise.
 *
 * There is no `has`, so that Keyv reads the entry and checks its time. The cluster removes an entry a little later.
 */
export class QuorateKeyv {
  /** Keyv 5 offers `iterator()` only for the databases that it knows, and this one has the API of etcd. */
  readonly opts = { dialect: 'etcd', url: '' };
  readonly #options: AdapterOptions;
  #namespace: string | undefined;
  #space: KeySpace;

  constructor(options: QuorateKeyvOptions) {
    keyvOptions.check('QuorateKeyv', options, arguments[1]);
    this.#options = options;
    this.#namespace = options.namespace;
    this.#space = this.#open();
  }

  get namespace(): string | undefined {
    return this.#namespace;
  }

  set namespace(namespace: string | undefined) {
    this.#namespace = namespace;
    this.#space = this.#open();
  }

  /** Part of Keyv's interface. This store has no events: calls reject with a `QuorateError`. */
  on(): this {
    return this;
  }

  async get(key: string): Promise<string | undefined> {
    return (await this.#space.get(key))?.text();
  }

  async getMany(keys: readonly string[]): Promise<(string | undefined)[]> {
    return (await this.#space.getMany(keys)).map((entry) => entry?.text());
  }

  /** `ttl` is in milliseconds. Without it, the entry stays until it is deleted. */
  async set(key: string, value: unknown, ttl?: number): Promise<boolean> {
    await this.#space.put({ name: key, value: serialized(value), ttlMs: ttl });
    return true;
  }

  /** Resolves to true for each entry, as Keyv does. */
  async setMany(entries: readonly Entry[]): Promise<boolean[]> {
    await this.#space.putMany(
      entries.map(({ key, value, ttl }) => ({ name: key, value: serialized(value), ttlMs: ttl })),
    );
    return entries.map(() => true);
  }

  async delete(key: string): Promise<boolean> {
    return this.#space.delete(key);
  }

  /** Resolves to true if all of them existed. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    return (await this.#space.deleteMany(keys)) === new Set(keys).size;
  }

  /** Deletes the entries of the namespace, in steps. */
  async clear(): Promise<void> {
    await this.#space.clear();
  }

  async *iterator(): AsyncGenerator<[string, string], void> {
    const space = this.#space;
    for await (const entry of space.entries()) yield [space.nameOf(entry), entry.text()];
  }

  #open(): KeySpace {
    const { client, prefix = 'keyv/' } = this.#options;
    // Encoded, so that no namespace is the beginning of another.
    return new KeySpace(client, `${prefix}${encodeURIComponent(this.#namespace ?? '')}/`);
  }
}

function serialized(value: unknown): string {
  if (typeof value === 'string') return value;
  throw new TypeError('this store takes what Keyv has serialized: do not switch its serialization off');
}
