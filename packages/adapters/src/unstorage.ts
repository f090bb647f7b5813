import { nextTick } from 'node:process';
import { isArrayBuffer, isUint8Array } from 'node:util/types';
import { isOptions, OptionNames, type QuorateClient, QuorateError } from '@quorate/client';
import type { Driver, TransactionOptions, WatchCallback } from 'unstorage';
import { adapterNames, type AdapterOptions, adapterSpellings, type Item, KeySpace } from './key-space.ts';
import { positiveNumber } from './numeric-option.ts';

export type QuorateDriverOptions = AdapterOptions & {
  /** The time to live of items in seconds. `setItem(key, value, { ttl })` overrides it. Default: without a limit. */
  readonly ttl?: number;
};

const advice = { spellings: adapterSpellings, notes: { ttl: 'It is in seconds.' } };
const driverOptions = new OptionNames<QuorateDriverOptions>({ ...adapterNames, ttl: true }, advice);
/** unstorage passes on whatever it gets, also what is meant for the drivers of other mounts. */
const itemOptions = new OptionNames<{ ttl?: number }>({ ttl: true }, advice);

/**
 * A driver for unstorage: `createStorage({ driver: quorateDriver({ client }) })`.
 *
 * `storage.watch` reports the changes of all processes. Values are stored as they are, so that programs without
 * unstorage can read them. They can have 1.5 MiB, unless the cluster is configured otherwise.
 */
export function quorateDriver(options: QuorateDriverOptions): Driver<QuorateDriverOptions, QuorateClient> {
  // A framework may pass the whole settings of a mount, in which `driver` has chosen this function.
  const own = isOptions(options) ? { ...options, driver: undefined } : options;
  driverOptions.check('quorateDriver', own, arguments[1]);
  const { client, prefix = 'unstorage/' } = options;
  const space = new KeySpace(client, prefix);
  const defaultTtlMs = toTtlMs(options.ttl ?? 0);
  const watches = new Set<AsyncDisposable>();
  const toItem = (name: string, value: unknown, call: TransactionOptions = {}): Item => {
    itemOptions.checkLeniently('setItem', call);
    const { ttl } = call;
    return { name, value: toBytes(name, value), ttlMs: ttl === undefined ? defaultTtlMs : toTtlMs(ttl || 0) };
  };
  return {
    name: 'quorate',
    options,
    flags: { ttl: true },
    getInstance: () => client,
    hasItem: async (key) => space.has(key),
    getItem: async (key) => (await space.get(key))?.text() ?? null,
    async getItems(items) {
      const found = await space.getMany(items.map(({ key }) => key));
      return items.map(({ key }, index) => ({ key, value: found[index]?.text() ?? null }));
    },
    async getItemRaw(key) {
      const entry = await space.get(key);
      // A copy, because the entry shares the memory of the whole answer.
      return entry === null ? null : Uint8Array.from(entry.value);
    },
    async setItem(key, value, call) {
      await space.put(toItem(key, value, call));
    },
    async setItems(items, common) {
      await space.putMany(
        items.map(({ key, value, options: own }) => toItem(key, value, { ...common, ...own })),
      );
    },
    async setItemRaw(key, value: unknown, call) {
      await space.put(toItem(key, value, call));
    },
    async removeItem(key) {
      await space.delete(key);
    },
    async getKeys(base) {
      const keys: string[] = [];
      for await (const name of space.names(base)) keys.push(name);
      return keys;
    },
    clear: async (base) => space.clear(base),
    async watch(callback) {
      const watch = new DriverWatch(client, space, callback, (await space.revision()) + 1);
      watches.add(watch);
      return async () => {
        watches.delete(watch);
        await watch[Symbol.asyncDispose]();
      };
    },
    async dispose() {
      await Promise.all([...watches].map(async (watch) => watch[Symbol.asyncDispose]()));
      watches.clear();
    },
  };
}

/** Reports the changes since a revision, until it is disposed of. */
class DriverWatch implements AsyncDisposable {
  readonly #ending = new AbortController();
  readonly #running: Promise<void>;

  constructor(client: QuorateClient, space: KeySpace, callback: WatchCallback, startRevision: number) {
    this.#running = this.#run(client, space, callback, startRevision);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ending.abort();
    await this.#running;
  }

  async #run(
    client: QuorateClient,
    space: KeySpace,
    callback: WatchCallback,
    startRevision: number,
  ): Promise<void> {
    const { signal } = this.#ending;
    for (let next: number | null = startRevision; next !== null; ) {
      try {
        for await (const event of client.watch(space.range(), { startRevision: next, signal })) {
          report(callback, event.type === 'put' ? 'update' : 'remove', space.nameOf(event));
        }
        return;
      } catch (error) {
        if (!(error instanceof QuorateError)) throw error;
        if (signal.aborted || error.code === 'client-closed') return;
        // The interface has no other way to tell.
        next = error.code === 'cluster-restored' ? 0 : error.compactedRevision;
        const event = next === null ? 'has ended' : 'has missed changes';
        process.emitWarning(`storage.watch ${event}: ${error.message}`, 'QuorateWarning');
      }
    }
  }
}

/** As with an event of Node.js, nobody can catch what the callback throws. The watch goes on. */
function report(callback: WatchCallback, ...event: Parameters<WatchCallback>): void {
  try {
    callback(...event);
  } catch (error) {
    nextTick(() => {
      throw error;
    });
  }
}

/** As in other drivers, 0 means no limit. */
function toTtlMs(ttl: unknown): number | undefined {
  return ttl === 0 || ttl === '0' ? undefined : positiveNumber('ttl', ttl, 'seconds') * 1_000;
}

function toBytes(name: string, value: unknown): string | Uint8Array {
  if (typeof value === 'string' || isUint8Array(value)) return value;
  if (isArrayBuffer(value)) return new Uint8Array(value);
  throw new TypeError(`${name} is neither text nor bytes: use setItem, which serializes other values`);
}
