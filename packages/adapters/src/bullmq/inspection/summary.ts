import { type CallOptions, operation, type QuorateClient, type RangePage } from '@quorate/client';
import {
  type ClientRecord,
  clientNameOf,
  type JobRecord,
  layoutVersion,
  type Meta,
  nameIn,
  QueueKeys,
  type State,
  states,
  unfinishedCopy,
} from '../store/layout.ts';
import type { FoundQueue } from './find-queues.ts';
import { dateOf, StoredValues } from './stored-values.ts';

export type QueueSummary = FoundQueue & {
  /** Null if the queue has an unknown layout, or if its copy is unfinished. */
  readonly counts: Readonly<Record<State, number>> | null;
  /** The number of connected workers. A killed worker is counted for ten more seconds, until its lease expires. */
  readonly workers: number;
  readonly isPaused: boolean;
  /** When the waiting job that runs next was created. */
  readonly headCreatedAt: Date | null;
  /** Describes what is wrong with the stored queue, such as a damaged value. Null if nothing is. */
  readonly problem: string | null;
};

const queuesAtOnce = 16;

export async function readSummaries(
  store: QuorateClient,
  queues: readonly FoundQueue[],
  callOptions: CallOptions,
): Promise<QueueSummary[]> {
  return readEach(queues, async (queue) => readSummary(store, queue, callOptions));
}

/** Calls `read` for a few queues at a time, and returns the results in the order of `queues`. */
export async function readEach<Queue, Result>(
  queues: readonly Queue[],
  read: (queue: Queue) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  while (results.length < queues.length) {
    const part = queues.slice(results.length, results.length + queuesAtOnce);
    results.push(...(await Promise.all(part.map(read))));
  }
  return results;
}

/**
 * Reads a queue's job counts and workers. It takes at most three requests, unless the queue has thousands of workers
 * and listeners.
 */
export async function readSummary(
  store: QuorateClient,
  queue: FoundQueue,
  callOptions: CallOptions,
): Promise<QueueSummary> {
  const keys = new QueueKeys(queue.qualifiedName);
  const prefixes = [keys.clients, ...states.map((state) => keys.index(state))];
  const heads = prefixes.map((prefix) => operation.range({ prefix }, { limit: 1, keysOnly: true }));
  const { revision, results } = await store
    .transaction()
    .then(operation.get(keys.meta), ...heads)
    .commit(callOptions);
  const [stored, clients, ...indexes] = results as readonly RangePage[];
  const indexOf = (state: State): RangePage | undefined => indexes[states.indexOf(state)];
  const values = new StoredValues();
  const meta = values.parse<Meta>(stored?.items[0], ({ layout, fields }) =>
    layout === layoutVersion ? fields instanceof Object : layout !== undefined,
  );
  if (meta !== null && meta.layout !== layoutVersion) {
    const problem =
      meta.layout === unfinishedCopy
        ? 'its copy from Redis is unfinished: wait for copyQueues, run it again, or call abandonCopy'
        : `it is stored in layout ${JSON.stringify(meta.layout)}, which this release cannot read: upgrade Quorate`;
    return { ...queue, counts: null, workers: 0, isPaused: false, headCreatedAt: null, problem };
  }

  const options = { revision, ...callOptions };
  const workerName = clientNameOf(queue.qualifiedName.slice(0, -queue.name.length - 1), queue.name);
  let workers = 0;
  for await (const entry of clients?.count === 0 ? [] : store.range({ prefix: keys.clients }, options)) {
    const name = values.parse<ClientRecord>(entry, (record) => typeof record.name === 'string')?.name;
    // This is how BullMQ's `getWorkers` tells workers from `QueueEvents`.
    if (name === workerName || name?.startsWith(`${workerName}:w:`)) workers += 1;
  }
  const head = (indexOf('waiting')?.items[0] ?? indexOf('prioritized')?.items[0])?.keyText();
  const record = head === undefined ? null : await store.get(keys.job(nameIn(head)), options);
  const headCreatedAt = dateOf(
    values.parse<JobRecord>(record, (job) => dateOf(job.timestamp) !== null)?.timestamp,
  );
  if (head !== undefined && record === null) values.noteMissingJob(nameIn(head));
  const counts = Object.fromEntries(states.map((state) => [state, indexOf(state)?.count ?? 0])) as Record<
    State,
    number
  >;
  const isPaused = meta?.fields['paused'] !== undefined;
  return { ...queue, counts, workers, isPaused, headCreatedAt, problem: values.problem };
}
