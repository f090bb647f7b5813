import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missing, operation, QuorateClient } from '@quorate/client';
import { withTestCluster } from 'quorate/testing';
import { QueueKeys } from '../store/layout.ts';
import type { QueueOperation } from '../store/queue-transaction.ts';
import { commitBatch } from './commit.ts';
import { Contention } from './contention.ts';
import { RangeBounds } from './range-bounds.ts';
import { ReadCache } from './read-cache.ts';
import { Starvation } from './starvation.ts';

const queue = new QueueKeys('bull:q');

/** Returns a function that commits batches as one lane does. `lost` is what each call has lost to earlier conflicts. */
function committerOf(client: QuorateClient) {
  const memory = {
    bounds: new RangeBounds(client),
    cache: new ReadCache(queue),
    contention: new Contention(),
  };
  return async (operations: QueueOperation<unknown>[], lost = { count: 0, lostMs: 0 }) =>
    commitBatch({
      ...memory,
      client,
      queue,
      operations,
      callOptions: {},
      starvation: new Starvation(operations.map(() => ({ ...lost, hasLostWhileStarving: false }))),
      needsReceipt: true,
      onlyDeletes: false,
      onAttempt() {},
    });
}

/** The operations `a`, `b` and `c`, which record their runs. Another writer makes the first attempt conflict. */
function conflictingOnce(client: QuorateClient) {
  const runs: string[] = [];
  const operations = ['a', 'b', 'c'].map(
    (name): QueueOperation<void> => ({
      run: async (tx) => {
        await tx.get(queue.limiter);
        if (runs.push(name) === 1) await client.put(queue.limiter, 'other');
        tx.put(queue.limiter, name);
      },
    }),
  );
  return { runs, operations };
}

test('after a conflict, the first attempt of the next batch runs only one operation', async () => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    const commit = committerOf(client);
    const [first, second] = [conflictingOnce(client), conflictingOnce(client)];
    await commit(first.operations);
    await commit(second.operations);
    assert.deepEqual([first.runs.join(''), second.runs.join('')], ['abcabc', 'aabc']);
  });
});

test('a starving batch that conflicts again commits only its first operation', async () => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    const { runs, operations } = conflictingOnce(client);
    const { outcomes } = await committerOf(client)(operations, { count: 3, lostMs: 5_000 });
    assert.deepEqual([runs.join(''), outcomes.length], ['abca', 1]);
  });
});

test('a lane without rivals uses transact after every 16 commits from its cache', async (context) => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    const commit = committerOf(client);
    const transact = context.mock.method(QuorateClient.prototype, 'transact');
    const withTransact: number[] = [];
    for (let number = 1; number <= 50; number += 1) {
      const before = transact.mock.callCount();
      await commit([{ run: async (tx) => tx.put(queue.limiter, '') }]);
      if (transact.mock.callCount() > before) withTransact.push(number);
    }
    assert.deepEqual(withTransact, [1, 2, 3, 4, 5, 6, 7, 8, 25, 42]);
  });
});

test('a commit that has lost nine attempts stops the commits from the cache of another process', async () => {
  await withTestCluster({ members: 1 }, async (cluster) => {
    const [{ client }, other] = [cluster, cluster.startProcess('other').client];
    let runs = 0;
    const run: QueueOperation<void>['run'] = async (tx) => {
      runs += 1;
      await tx.get(queue.limiter);
      // Like a commit from a cache, this write ignores turns, and succeeds as long as `meta` is unchanged.
      await other.transaction().if(missing(queue.meta)).then(operation.put(queue.limiter, 'other')).commit();
      tx.put(queue.limiter, 'own');
    };
    await committerOf(client)([{ run }]);
    assert.deepEqual([runs, (await client.get(queue.limiter))?.text()], [10, 'own']);
  });
});
