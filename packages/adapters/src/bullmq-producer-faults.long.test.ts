import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { QuorateError } from '@quorate/client';
import { withTestCluster } from 'quorate/testing';
import {
  atCommit,
  ended,
  endOutage,
  isolateMembers,
  outages,
  root,
  startProducer,
} from './testing/queue-outages.ts';

describe('a BullMQ producer in an outage', () => {
  const isUnknown = (error: unknown): boolean => error instanceof QuorateError && error.outcome === 'unknown';

  it('rejects with the outcome none if it reaches no member, and adds nothing later', async () => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      isolateMembers(cluster);
      const adds = Array.from({ length: 200 }, async () => call(async (queue) => queue.add('job', {})));
      for (const add of await ended(cluster, Promise.allSettled(adds))) {
        assert.ok(add.status === 'rejected' && add.reason instanceof QuorateError);
        assert.deepEqual([add.reason.isOutage, add.reason.outcome], [true, 'none']);
      }
      cluster.heal();
      await cluster.advance(30_000);
      assert.equal(await call(async (queue) => queue.count()), 0);
    });
  });

  for (const size of [1, 200]) {
    for (const isLong of [false, true]) {
      it(`adds ${size} jobs once if the answer is lost in a ${isLong ? 'long' : 'short'} partition`, async () => {
        await withTestCluster({}, async (cluster) => {
          const { call } = await startProducer(cluster);
          const cut = atCommit(cluster, `${root}job/`, () => cluster.partition('producer'));
          await cluster.advance(100);
          const jobs = Array.from({ length: size }, () => ({ name: 'job', data: {} }));
          const adding = call(async (queue) => (size === 1 ? queue.add('job', {}) : queue.addBulk(jobs)));
          await ended(cluster, cut);
          if (isLong) await assert.rejects(ended(cluster, adding), isUnknown);
          else await cluster.advance(1_000);
          cluster.heal();
          if (!isLong) await ended(cluster, adding);
          await cluster.advance(30_000);
          assert.equal(await call(async (queue) => queue.count()), size);
        });
      });
    }
  }

  for (const [name, begin] of Object.entries(outages)) {
    it(`waits beyond the client's timeout if its own timeoutMs allows that, when ${name}`, async () => {
      await withTestCluster({}, async (cluster) => {
        const { call } = await startProducer(cluster, 'producer', { timeoutMs: 100_000 });
        const through = async <Result>(result: Promise<Result>): Promise<Result> => {
          await Promise.race([result, cluster.advance(20_000)]);
          await endOutage(cluster);
          return ended(cluster, result);
        };
        const beforeAnswer = async (): Promise<void> =>
          atCommit(cluster, `${root}job/`, () => begin(cluster));
        let count = 0;
        // These commit by `transact`, from the cache, and as one large commit.
        for (const { earlierAdds, size } of [
          { earlierAdds: 0, size: 1 },
          { earlierAdds: 8, size: 1 },
          { earlierAdds: 0, size: 200 },
        ]) {
          const jobs = Array.from({ length: size }, () => ({ name: 'job', data: {} }));
          for (const fault of [begin, beforeAnswer]) {
            for (let index = 0; index < earlierAdds; index += 1)
              await call(async (queue) => queue.add('job', {}));
            const cut = Promise.resolve(fault(cluster));
            await cluster.advance(100);
            await through(Promise.all([cut, call(async (queue) => queue.addBulk(jobs))]));
            await cluster.advance(5_000);
            count += earlierAdds + size;
          }
        }
        begin(cluster);
        assert.equal(await through(call(async (queue) => queue.count())), count);
      });
    });
  }

  it('names the last cause if timeoutMs passes during a later request of the call', async () => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster, 'producer', { timeoutMs: 60_000 });
      const cut = atCommit(cluster, `${root}job/`, () => outages['all members are killed'](cluster));
      await cluster.advance(100);
      cluster.partition('producer');
      const adding = call(async (queue) => queue.add('job', {}));
      await cluster.advance(10_000);
      cluster.heal();
      await assert.rejects(ended(cluster, Promise.all([cut, adding])), {
        outcome: 'unknown',
        message: /within 60000 ms: .* is not available/,
      });
    });
  });

  it('rejects when its own timeoutMs has passed', async () => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster, 'producer', { timeoutMs: 30_000 });
      isolateMembers(cluster);
      const adding = call(async (queue) => queue.add('job', {}));
      await Promise.race([adding, cluster.advance(25_000)]);
      await assert.rejects(ended(cluster, adding), { isOutage: true, outcome: 'none' });
      cluster.heal();
      await cluster.advance(30_000);
      assert.equal(await call(async (queue) => queue.count()), 0);

      const cut = atCommit(cluster, `${root}job/`, () => cluster.partition('producer'));
      await cluster.advance(100);
      await assert.rejects(
        ended(cluster, Promise.all([cut, call(async (queue) => queue.add('job', {}))])),
        isUnknown,
      );
      cluster.heal();
      await cluster.advance(30_000);
      assert.equal(await call(async (queue) => queue.count()), 1);
    });
  });
});
