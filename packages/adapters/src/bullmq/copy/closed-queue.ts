// Writes the queues of a copy into Quorate. During the copy a queue is *closed*: a mark in its `meta` makes every
// release of Quorate refuse to fetch or add its jobs.
import {
  type CallOptions,
  compare,
  type Comparison,
  type Operation,
  operation,
  type QuorateClient,
} from '@quorate/client';
import { isLocked } from '../operations/job-table.ts';
import { commitIf } from '../runner/checked-commit.ts';
import {
  type Counters,
  type JobRecord,
  layoutVersion,
  type Meta,
  type QueueKeys,
  type Status,
  unfinishedCopy,
} from '../store/layout.ts';
import type { Entry } from './reading.ts';

/** The limits for one commit of copied keys. A single larger entry gets a commit of its own. */
const batchMax = { keys: 1_000, bytes: 512 * 1024 };
/** The most keys that one commit deletes, so that other requests need not wait for long. */
const deletionKeys = 5_000;

export type Store = { readonly client: QuorateClient; readonly callOptions: CallOptions };

/** Reads the `meta` keys of queues at one revision. `modRevision` is 0 for a queue without that key. */
export async function readMetas(
  { client, callOptions }: Store,
  queues: readonly QueueKeys[],
): Promise<{
  readonly revision: number;
  readonly metas: { readonly meta: Meta | null; readonly modRevision: number }[];
}> {
  const { revision } = await client.rangePage({ key: 'meta' }, { countOnly: true, ...callOptions });
  const entries = await client.getMany(
    queues.map((keys) => keys.meta),
    { revision, chunked: true, ...callOptions },
  );
  const metas = entries.map((entry) => ({
    meta: entry && (JSON.parse(entry.text()) as Meta),
    modRevision: entry?.modRevision ?? 0,
  }));
  return { revision, metas };
}

/**
 * Returns the reason why a copy must not replace this queue in Quorate, or null if it may. The queue may already have
 * what a service creates at its start: settings, schedulers and their jobs.
 */
export async function findObstacle(
  { client, callOptions }: Store,
  keys: QueueKeys,
  meta: Meta | null,
  revision: number,
): Promise<string | null> {
  if (meta?.layout === unfinishedCopy) return null;
  if (meta !== null && meta.layout !== layoutVersion)
    return `Quorate has it in layout ${meta.layout}: upgrade Quorate`;
  const ifTrial = 'If the jobs in Quorate are only a trial, obliterate their queues there';
  if ((meta?.copied?.jobs ?? 0) > 0)
    return `it has been copied before, and has changed on Redis since: stop every process that still uses Redis. A second copy could run jobs twice, so add the new jobs to Quorate yourself, and remove those that have run on Redis. ${ifTrial}`;
  const options = { revision, ...callOptions };
  for await (const entry of client.range({ prefix: keys.job('') }, options))
    if ((JSON.parse(entry.text()) as JobRecord).initial.schedulerId === undefined)
      return `it has jobs in Quorate already, so let workers drain Redis instead. ${ifTrial}`;
  for await (const entry of client.range({ prefix: keys.status('') }, options))
    if (isLocked(JSON.parse(entry.text()) as Status, Date.now()))
      return 'a worker is running one of its jobs in Quorate: stop that worker';
  return null;
}

/**
 * Closes all queues in one commit, which makes any other running copy into them fail. Rejects if a queue has changed
 * since `revision`.
 */
export async function closeQueues(
  store: Store,
  queues: readonly QueueKeys[],
  revision: number,
): Promise<ClosedQueue[]> {
  const meta = JSON.stringify({ layout: unfinishedCopy, fields: {} } satisfies Meta);
  const counters = JSON.stringify({ id: 0, position: 0 } satisfies Counters);
  const closedAt = await commit(
    store,
    queues.map((keys) => compare({ prefix: keys.root }, 'modRevision', '<', revision + 1)),
    // Write `counters` too, so that a concurrent `FlowProducer.add` fails. The commit of a very large flow checks the
    // `counters` of all its queues, but not every `meta`.
    queues.flatMap((keys) => [operation.put(keys.meta, meta), operation.put(keys.counters, counters)]),
  );
  return queues.map((keys) => {
    const guards = [keys.meta, keys.counters].map((key) => compare(key, 'modRevision', '=', closedAt));
    return new ClosedQueue(store, keys, guards);
  });
}

/**
 * Commits the writes, and resolves to the revision. Rejects if a condition fails, which means that another process has
 * changed the queues.
 */
export async function commit(
  { client, callOptions }: Store,
  conditions: readonly Comparison[],
  writes: readonly Operation[],
): Promise<number> {
  const revision = await commitIf(client, conditions, writes, { key: 'meta', ...callOptions });
  if (revision !== null) return revision;
  throw new Error('another process has changed these queues in Quorate: stop it, and try again');
}

/**
 * Writes the keys of a queue while the copy keeps workers and producers out of it. Each commit checks `guards`, which
 * fail once another `copyQueues` or `abandonCopy` has taken the queue over.
 */
export class ClosedQueue {
  readonly keys: QueueKeys;
  readonly guards: readonly Comparison[];
  readonly #store: Store;
  /**
   * The pending writes, by key. A damaged queue on Redis can list a job twice, but a transaction must not write a key
   * twice.
   */
  readonly #batch = new Map<string, Operation>();
  #batchBytes = 0;

  constructor(store: Store, keys: QueueKeys, guards: readonly Comparison[]) {
    this.#store = store;
    this.keys = keys;
    this.guards = guards;
  }

  /**
   * Deletes the queue's keys. It keeps `meta` and `counters`, which guard the copy, and `clients/` and `events/`, which
   * running processes use.
   */
  async clear(): Promise<void> {
    const { client, callOptions } = this.#store;
    const { root, clients, counters, events, meta } = this.keys;
    // `0` is the character after `/`, so `a0` sorts after all keys that begin with `a/`.
    const after = (key: string): string => (key.endsWith('/') ? `${key.slice(0, -1)}0` : `${key}\0`);
    const kept = [clients, counters, events, meta];
    const starts = [root, ...kept.map(after)];
    for (const [index, to] of [...kept, after(root)].entries()) {
      const from = starts[index] as string;
      for (;;) {
        const { items } = await client.rangePage(
          { from, to },
          { keysOnly: true, limit: deletionKeys, ...callOptions },
        );
        const last = items.at(-1);
        if (last === undefined) break;
        await commit(this.#store, this.guards, [operation.deleteRange({ from, to: `${last.keyText()}\0` })]);
      }
    }
  }

  async write(entries: readonly Entry[]): Promise<void> {
    for (const { key, value, ttlSeconds } of entries) {
      const bytes = Buffer.byteLength(key) + Buffer.byteLength(value);
      if (this.#batch.size === batchMax.keys || this.#batchBytes + bytes > batchMax.bytes) await this.flush();
      this.#batch.set(key, operation.put(key, value, ttlSeconds === undefined ? {} : { ttlSeconds }));
      this.#batchBytes += bytes;
    }
  }

  async flush(): Promise<void> {
    if (this.#batch.size > 0) await commit(this.#store, this.guards, [...this.#batch.values()]);
    this.#batch.clear();
    this.#batchBytes = 0;
  }
}
