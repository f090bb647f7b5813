// How a commit gets its turn among the processes that write a queue (decision 0033).
import { type CallOptions, type QuorateClient, QuorateError, type Tx } from '@quorate/client';
import { parseMeta, type QueueKeys, queueOf } from '../store/layout.ts';
import type { Write } from './draft.ts';

/** Each queue takes two of a transaction's 128 comparisons. */
const queuesMax = 60;
/** A round has three turns, and all rounds together have about the 100 attempts of a plain `transact`. */
const attemptsPerRound = 9;
const roundsMax = 12;

type Source = {
  readonly client: QuorateClient;
  readonly queue: QueueKeys;
  readonly callOptions: CallOptions;
  readonly onlyDeletes: boolean;
};

/**
 * Like `transact`. Commits from another process's cache take no turns, and can spoil every turn of this transaction. So after each
 * lost round, this function rewrites the `meta` of the queues in `lastWrites`, which makes other processes drop their caches.
 */
export async function transactInTurn<Result>(
  source: Source,
  run: (tx: Tx) => Promise<Result>,
  lastWrites: () => readonly Write[],
): Promise<Result> {
  const { client, callOptions, onlyDeletes } = source;
  const options = { ...callOptions, label: 'bullmq' };
  for (let round = 1; ; round += 1) {
    try {
      return await client.transact(run, { ...options, attemptsMax: attemptsPerRound });
    } catch (error) {
      const isLost = error instanceof QuorateError && error.code === 'conflict' && error.outcome === 'none';
      if (!isLost || round === roundsMax) throw error;
    }
    const queues = onlyDeletes ? [] : queuesOf(source, lastWrites()).slice(0, queuesMax);
    await client.transact(
      async (tx) => Promise.all(queues.map(async (queue) => rewriteMeta(tx, queue))),
      options,
    );
  }
}

/** Makes every commit of the queue that is under way fail, because each checks `meta`. */
async function rewriteMeta(tx: Tx, queue: QueueKeys): Promise<void> {
  tx.put(queue.meta, JSON.stringify(parseMeta(queue, (await tx.get(queue.meta))?.text() ?? null)));
}

/**
 * Makes `tx` wait for a turn in the queues of a large commit that has conflicted. `revision` is that commit's snapshot.
 *
 * Every commit checks the `meta` of its queues, so a transaction that writes these keys holds up all other commits. `tx` joins all
 * queues at once, so two such transactions cannot deadlock. Only a conflict earns a turn, so `tx` also reads a key that another process has changed.
 */
export async function askForTurn(
  tx: Tx,
  source: Source,
  writes: readonly Write[],
  revision: number,
): Promise<void> {
  const { client, callOptions } = source;
  const options = { minModRevision: revision + 1, limit: 1, keysOnly: true, ...callOptions };
  const queues = await Promise.all(
    queuesOf(source, writes).map(async (queue) => {
      const [newEvents] = (await client.rangePage({ prefix: queue.events }, options)).items;
      return { queue, newEvents };
    }),
  );
  // If not all queues fit, the busy ones matter.
  const chosen = queues.sort((a, b) => Number(!a.newEvents) - Number(!b.newEvents)).slice(0, queuesMax);
  const joining = chosen.map(async ({ queue, newEvents }) => {
    const [meta] = await Promise.all([tx.get(queue.meta), tx.get(newEvents?.key ?? queue.counters)]);
    // A deletion counts as a write too, and leaves no key in a queue that has none.
    if (meta === null) tx.delete(queue.meta);
    else tx.put(queue.meta, meta.value);
  });
  await Promise.all(joining);
}

function queuesOf({ queue: home }: Source, writes: readonly Write[]): QueueKeys[] {
  const queues = [home, ...writes.map(({ key }) => queueOf(key))];
  return [...new Map(queues.map((queue) => [queue.name, queue])).values()];
}
