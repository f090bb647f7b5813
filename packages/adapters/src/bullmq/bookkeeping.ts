import { operation, type QuorateClient, QuorateError, transactionOperationsMax } from '@quorate/client';
import { findQueues } from './inspection/find-queues.ts';
import { isTransient, lacksSpace, pause, type ProducerTimeouts, withinTime } from './runner/outages.ts';
import { QueueKeys } from './store/layout.ts';
import { QueueReader } from './store/queue-reader.ts';
import { trimEvents } from './waits/events.ts';

/** A refused write is retried at most this often, because busy workers keep writing new events. */
const retriesMax = 8;
/** A full store has room only after its members have compacted the trimmed keys, and cleared their alarms. */
const compactionPauseMs = 200;
/** Finding the queues takes up to one request for each, so refusals share the result for this long. */
const listingMaxAgeMs = 1_000;
const queuesMax = 1_000;

/** What a trim leaves of the events: the newer half, only the receipts of active jobs, or nothing. */
type Kept = 'half' | 'receipts' | 'nothing';

/** Trims the queues' events when a write finds no room. Metrics stay like finished jobs, because the program has asked for them. */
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

  /**
   * Calls `write`. After each refusal for lack of space, trims and calls it again, until nothing is left to trim. Only a
   * worker removes the receipts of active jobs, because those stay until workers can finish the jobs.
   */
  async withRoom<Result>(queue: QueueKeys, isWorker: boolean, write: () => Promise<Result>): Promise<Result> {
    // Even a trim that has found nothing is followed by one retry, because another process may have been faster.
    for (let retries = 0, hasTrimmed = true; ; retries += 1) {
      try {
        return await write();
      } catch (error) {
        if (!lacksSpace(error) || !hasTrimmed || retries === retriesMax) throw error;
        const listed = await this.#queueNames();
        const unlisted = listed.includes(queue.name) ? [] : [queue.name];
        const kept = retries === 0 ? 'half' : isWorker ? 'nothing' : 'receipts';
        const name = kept + error.message + unlisted.join();
        const trim =
          this.#trims.get(name) ??
          this.#trim([...listed, ...unlisted], error, kept)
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
  async #trim(names: readonly string[], refusal: QuorateError, kept: Kept): Promise<boolean> {
    const client = this.#client;
    return withinTime(this.#timeouts, async (options) => {
      // Queues outside the full prefix keep their events. The refusal's message ends with that prefix, after the client's
      // namespace, so the longest match is the right one.
      const quotas = refusal.code === 'quota-exceeded' ? await client.quotas.list(options) : [];
      const prefixes = quotas.map(({ prefixText }) => prefixText).sort((a, b) => a.length - b.length);
      const full = prefixes.findLast((prefix) => refusal.message.includes(`${prefix}"`)) ?? '';
      const readers = names
        .map((name) => new QueueReader(client, new QueueKeys(name), options))
        .filter(({ keys }) => keys.root.startsWith(full));
      let hasTrimmed = false;
      while (readers.length > 0) {
        // One request counts the events of many queues.
        const part = readers.splice(0, transactionOperationsMax);
        const counts = part.map(({ keys }) => operation.range({ prefix: keys.events }, { countOnly: true }));
        const { results } = await client
          .transaction()
          .then(...counts)
          .commit(options);
        const trims = part.map(async (reader, index) => {
          const result = results[index];
          return (
            result?.kind === 'range' &&
            result.count > 0 &&
            trimQueue(reader, result.count, kept).catch(orElse(false))
          );
        });
        if ((await Promise.all(trims)).includes(true)) hasTrimmed = true;
      }
      return hasTrimmed;
    });
  }
}

/** Trims a queue that has `count` keys of events. Resolves to false if another trim would not help either. */
async function trimQueue(reader: QueueReader, count: number, kept: Kept): Promise<boolean> {
  const removed = await trimEvents(reader, kept === 'half' ? Math.floor(count / 2) : 0, kept !== 'nothing');
  // A receipt may have no events.
  return removed > 0 || kept === 'half' || (await reader.count({ prefix: reader.keys.events })) < count;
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
