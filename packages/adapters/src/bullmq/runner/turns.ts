// Makes the processes that write one queue take turns, so that none conflicts for ever. Decision 0033 explains turns.
import {
  attemptsPerTurn,
  type CallOptions,
  type QuorateClient,
  QuorateError,
  transactionOperationsMax,
  type Tx,
} from '@quorate/client';
import { parseMeta, type QueueKeys, queueOf } from '../store/layout.ts';
import type { Write } from './draft.ts';

const spareComparisons = 8;
/**
 * The most queues in which one transaction can ask to go before other writers. Each queue takes two of the
 * transaction's comparisons, and a few are kept spare.
 */
const queuesMax = (transactionOperationsMax - spareComparisons) / 2;
/** A commit gives up after about this many conflicts, as `transact` does by default. */
export const commitAttemptsMax = 100;
/**
 * A transaction that has conflicted waits in line, and then gets two attempts while the others wait. After this many
 * conflicts, it has lost all of these.
 */
export const attemptsPerLostTurn: number = 1 + attemptsPerTurn;
const turnsPerRound = 3;
const attemptsPerRound = turnsPerRound * attemptsPerLostTurn;
const roundsMax = Math.ceil(commitAttemptsMax / attemptsPerRound);

type Source = {
  readonly client: QuorateClient;
  readonly queue: QueueKeys;
  readonly callOptions: CallOptions;
  readonly onlyDeletes: boolean;
};

/**
 * Runs `transact` in rounds of a few attempts. The store lets conflicting transactions commit one after the other, but
 * a process that commits from its cache bypasses that order, and can make every attempt here conflict. So after a lost
 * round, this function rewrites the `meta` of the queues that the transaction writes. The other process's next commit
 * then conflicts, which makes it drop its cache and use `transact` too.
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

/**
 * Writes the queue's `meta` without changing it. Every pending commit to the queue then conflicts, because each checks
 * that key.
 */
async function rewriteMeta(tx: Tx, queue: QueueKeys): Promise<void> {
  tx.put(queue.meta, JSON.stringify(parseMeta(queue, (await tx.get(queue.meta))?.text() ?? null)));
}

/**
 * Makes `tx` wait for a turn in all queues of a large commit that has conflicted. `revision` is the revision at which
 * that commit has read.
 *
 * `tx` writes the `meta` of these queues. Every commit checks that key, so all other commits wait while `tx` has its
 * turn. `tx` asks in all queues at once, so two such transactions cannot deadlock. A transaction gets a turn only after
 * a conflict, so `tx` also reads a key that another process has changed since `revision`.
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
  // If there are too many queues, prefer those with new events, because other processes are writing to them.
  const chosen = queues.sort((a, b) => Number(!a.newEvents) - Number(!b.newEvents)).slice(0, queuesMax);
  const joining = chosen.map(async ({ queue, newEvents }) => {
    const [meta] = await Promise.all([tx.get(queue.meta), tx.get(newEvents?.key ?? queue.counters)]);
    // If the queue has no `meta`, delete that key. This counts as a write too, and does not create the key.
    if (meta === null) tx.delete(queue.meta);
    else tx.put(queue.meta, meta.value);
  });
  await Promise.all(joining);
}

function queuesOf({ queue: home }: Source, writes: readonly Write[]): QueueKeys[] {
  const queues = [home, ...writes.map(({ key }) => queueOf(key))];
  return [...new Map(queues.map((queue) => [queue.name, queue])).values()];
}
