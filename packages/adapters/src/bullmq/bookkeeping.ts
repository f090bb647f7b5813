import {
  type CallOptions,
  compare,
  operation,
  type QuorateClient,
  QuorateError,
  transactionOperationsMax,
} from '@quorate/client';
import { findQueues } from './inspection/find-queues.ts';
import { isTransient, lacksSpace, pause, type ProducerTimeouts, withinTime } from './runner/outages.ts';
import { type FinishedState, type Metrics, nameIn, QueueKeys } from './store/layout.ts';
import { QueueReader } from './store/queue-reader.ts';
import { trimEvents } from './waits/events.ts';

/** A refused write is retried at most this often, because busy workers keep writing new events. */
const retriesMax = 8;
/** A full store has room only after its members have compacted the trimmed keys, and cleared their alarms. */
const compactionPauseMs = 200;
/** Finding the queues takes up to one request for each, so refusals share the result for this long. */
const listingMaxAgeMs = 1_000;
const queuesMax = 1_000;

/** The keys with a prefix, and a function that removes old ones. `count` is the number of those keys. */
type Records = { readonly prefix: string; trim(count: number): Promise<unknown> };

/** Trims the queues' events, and then their metrics, when a write finds no room. */
export class Bookkeeping {
  readonly #client: QuorateClient;
  readonly #timeouts: ProducerTimeouts;
  #listing: { readonly names: Promise<string[]>; readonly atMs: number } | null = null;
  /** The running trims. Writes that the same limit has refused share one. */
  readonly #trims = new Map<string, Promise<boolean>>();

  constructor(client: QuorateClient, timeouts: ProducerTimeouts) {
    this.#client = client;
    this.#timeouts = timeouts;
  }

  /** Calls `write`. After each refusal for lack of space, trims and calls it again, until nothing is left to trim. */
  async withRoom<Result>(queue: QueueKeys, write: () => Promise<Result>): Promise<Result> {
    // Even a trim that has found nothing is followed by one retry, because another process may have been faster.
    for (let retries = 0, hasTrimmed = true; ; retries += 1) {
      try {
        return await write();
      } catch (error) {
        if (!lacksSpace(error) || !hasTrimmed || retries === retriesMax) throw error;
        const listed = await this.#queueNames();
        const unlisted = listed.includes(queue.name) ? [] : [queue.name];
        const name = error.message + unlisted.join();
        const trim =
          this.#trims.get(name) ??
          this.#trim([...listed, ...unlisted], error, retries === 0)
            .catch(orElse(false))
            .finally(() => this.#trims.delete(name));
        this.#trims.set(name, trim);
        hasTrimmed = await trim;
        if (hasTrimmed && error.code === 'database-full') await pause(compactionPauseMs);
      }
    }
  }

  async #queueNames(): Promise<string[]> {
    if (this.#listing === null || performance.now() - this.#listing.atMs > listingMaxAgeMs) {
      const names = withinTime(this.#timeouts, async (options) =>
        findQueues(this.#client, queuesMax, options),
      )
        .then(({ queues }) => queues.map(({ qualifiedName }) => qualifiedName))
        .catch(orElse([]));
      this.#listing = { names, atMs: performance.now() };
    }
    return this.#listing.names;
  }

  /** Resolves to false if these queues have nothing to trim under the limit that has refused the write. */
  async #trim(names: readonly string[], refusal: QuorateError, keepsSomeEvents: boolean): Promise<boolean> {
    const client = this.#client;
    return withinTime(this.#timeouts, async (options) => {
      // Queues outside the full prefix keep their events. The refusal's message ends with that prefix.
      const quotas = refusal.code === 'quota-exceeded' ? await client.quotas.list(options) : [];
      const prefixes = quotas.map(({ prefixText }) => prefixText);
      const full = prefixes.findLast((prefix) => refusal.message.includes(`${prefix}"`)) ?? '';
      const readers = names
        .map((name) => new QueueReader(client, new QueueKeys(name), options))
        .filter(({ keys }) => keys.root.startsWith(full));
      const events = readers.map((reader) => ({
        prefix: reader.keys.events,
        trim: async (count: number) => trimEvents(reader, keepsSomeEvents ? Math.floor(count / 2) : 0),
      }));
      const metrics = readers.flatMap((reader) => [
        minutesOf(reader, 'completed'),
        minutesOf(reader, 'failed'),
      ]);
      return (await trimExisting(client, events, options)) || trimExisting(client, metrics, options);
    });
  }
}

/** Trims those of the records that have keys, and resolves to whether there were any. One request counts many. */
async function trimExisting(client: QuorateClient, all: Records[], options: CallOptions): Promise<boolean> {
  let hasTrimmed = false;
  while (all.length > 0) {
    const part = all.splice(0, transactionOperationsMax);
    const counts = part.map(({ prefix }) => operation.range({ prefix }, { countOnly: true }));
    const { results } = await client
      .transaction()
      .then(...counts)
      .commit(options);
    const trims = results.map(async (result, index) => {
      if (result.kind !== 'range' || result.count === 0) return;
      await part[index]?.trim(result.count);
      hasTrimmed = true;
    });
    await Promise.all(trims.map(async (trim) => trim.catch(orElse(undefined))));
  }
  return hasTrimmed;
}

/** Trimming removes the older half of the minutes. It also lowers `length`, or they would be reported as without jobs. */
function minutesOf(reader: QueueReader, state: FinishedState): Records {
  const { client, keys, callOptions } = reader;
  const prefix = keys.minute(state);
  const trim = async (count: number): Promise<void> => {
    const head = await client.get(keys.metrics(state), callOptions);
    const last = (await reader.list({ prefix }, { keysOnly: true })).at(-1 - Math.floor(count / 2));
    if (head === null || last === undefined) return;
    const [metrics, start] = [head.json() as Metrics, Number(nameIn(last.keyText())) + 1];
    const shorter = JSON.stringify({ ...metrics, length: Math.min(metrics.length, metrics.end - start) });
    await client
      .transaction()
      .if(compare(head.key, 'modRevision', '=', head.modRevision))
      .then(
        operation.put(head.key, shorter),
        operation.deleteRange({ from: prefix, to: keys.minute(state, start) }),
      )
      .commit(callOptions);
  };
  return { prefix, trim };
}

/**
 * Handles the failure of a trim. After an outage, or in a queue for which the user has no permission, the caller gets
 * the refusal of its own write. The trim's error could have the outcome `unknown`, although that write had no effect.
 */
function orElse<Value>(value: Value): (error: unknown) => Value {
  return (error) => {
    if (isTransient(error) || (error instanceof QuorateError && error.code === 'permission-denied'))
      return value;
    throw error;
  };
}
