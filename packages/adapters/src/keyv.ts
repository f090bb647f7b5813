import { OptionNames } from '@quorate/client';
import { adapterNames, type AdapterOptions, adapterSpellings, KeySpace } from './key-space.ts';
import { Keyv6Space } from './keyv-6-space.ts';
import { KeyvUsers } from './keyv-users.ts';

export type QuorateKeyvOptions = AdapterOptions & {
  /** Separates the entries of this store from those of others. Keyv 5 replaces it with its own namespace. */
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
 * A store has one namespace, so it refuses a second Keyv with another one. Values can have 1.5 MiB, unless the cluster
 * is configured otherwise.
 */
export class QuorateKeyv {
  /** Keyv 5 offers `iterator()` only for the databases that it knows, and this one has the API of etcd. */
  readonly opts = { dialect: 'etcd', url: '' };
  readonly #options: AdapterOptions;
  #namespace: string | undefined;
  #opened: KeySpace | Keyv6Space;
  /** Once Keyv 6 has taken the store: the namespace that the store had then. */
  #ownNamespace: string | undefined;
  readonly #users = new KeyvUsers();

  constructor(options: QuorateKeyvOptions) {
    keyvOptions.check('QuorateKeyv', options, arguments[1]);
    this.#options = options;
    this.#namespace = options.namespace;
    this.#opened = this.#open();
  }

  /**
   * Keyv 6 reads this before anything else, and Keyv 5 never. Keyv 6 tells its namespace only to a store with `has` and
   * `hasMany`. Keyv 5 must not find these: it would not check the time of an entry, which the cluster removes late.
   */
  get capabilities(): undefined {
    this.#users.askCapabilities(this.#ownNamespace === undefined);
    if (this.#ownNamespace !== undefined) return undefined;
    this.#ownNamespace = this.#namespace ?? '';
    this.#namespace = undefined;
    this.#opened = this.#open();
    Object.assign(this, {
      has: async (key: string) => (await this.get(key)) !== undefined,
      hasMany: async (keys: readonly string[]) =>
        (await this.getMany(keys)).map((text) => text !== undefined),
    });
    return undefined;
  }

  get namespace(): string | undefined {
    return this.#namespace;
  }

  set namespace(namespace: string | undefined) {
    this.#users.name(this.#namespace ?? '', namespace ?? '');
    this.#namespace = namespace;
    this.#opened = this.#open();
  }

  /** Part of Keyv's interface. This store has no events: calls reject with a `QuorateError`. */
  on(_event?: string, listener?: (error: never) => void): this {
    this.#users.listen(listener);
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
    return (await this.#space.deleteMany([key])).size > 0;
  }

  /** Resolves to true if all of them existed. Keyv 6 gets an answer for each, which the types of Keyv 5 forbid. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    const deleted = await this.#space.deleteMany(keys);
    const existed = keys.map((key) => deleted.has(key));
    return this.#space instanceof Keyv6Space ? (existed as unknown as boolean) : existed.every(Boolean);
  }

  /** Deletes the entries of the namespace, in steps. */
  async clear(): Promise<void> {
    await this.#space.clear();
  }

  async *iterator(): AsyncGenerator<[string, string], void> {
    yield* this.#space.texts();
  }

  get #space(): KeySpace | Keyv6Space {
    this.#users.checkCall(this.#namespace ?? '');
    return this.#opened;
  }

  #open(): KeySpace | Keyv6Space {
    const { client, prefix = 'keyv/' } = this.#options;
    if (this.#ownNamespace !== undefined) {
      return new Keyv6Space(new KeySpace(client, prefix), this.#ownNamespace, this.#namespace ?? '');
    }
    // Encoded, so that no namespace is the beginning of another.
    return new KeySpace(client, `${prefix}${encodeURIComponent(this.#namespace ?? '')}/`);
  }
}

function serialized(value: unknown): string {
  if (typeof value === 'string') return value;
  throw new TypeError('this store takes what Keyv has serialized: do not switch its serialization off');
}
