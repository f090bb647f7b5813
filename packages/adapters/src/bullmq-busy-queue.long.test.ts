import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type TestCluster, withTestCluster } from 'quorate/testing';
import { flowOf, jobsOf, writesOf } from './testing/bullmq-operations.ts';
import { SimulatedProgram } from './testing/simulated-program.ts';

/** A call starves if its rivals commit more often than this meanwhile. */
const rivalCommitsMax = 600;

/** Processes that work at a queue without a pause. */
class Rivals {
  commits = 0;
  readonly #cluster: TestCluster;

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
  }

  /** Adds single jobs, and writes no `meta`. */
  startProducer(name: string): void {
    const program = SimulatedProgram.start(this.#cluster, `producer-${name}`);
    const flows = program.flows();
    void program.run(async () => {
      for (; ; this.commits += 1)
        await flows.add({ name: 'job', queueName: name, opts: { removeOnComplete: true } });
    });
  }

  startWorker(): void {
    const worker = SimulatedProgram.start(this.#cluster, 'worker').worker('q', async () => 'done');
    worker.on('completed', () => (this.commits += 1));
  }

  /** Fails if the calls starve. The rivals have first committed often enough to use their caches. */
  async race(name: string, calls: () => Promise<unknown>): Promise<void> {
    const before = this.commits + 20;
    await this.#cluster.until(() => this.commits >= before);
    const limit = this.commits + rivalCommitsMax;
    let hasEnded = false;
    const running = calls();
    void Promise.allSettled([running]).then(() => (hasEnded = true));
    await this.#cluster.until(() => hasEnded || this.commits > limit);
    assert.ok(hasEnded, `${name} starves`);
    await running;
  }
}

describe('a BullMQ call beside busy processes', () => {
  it('ends beside a worker and a producer, whatever its kind and size', async () => {
    await withTestCluster({}, async (cluster) => {
      const rivals = new Rivals(cluster);
      rivals.startProducer('q');
      rivals.startWorker();
      const program = SimulatedProgram.start(cluster, 'program');
      for (const [name, prepare] of Object.entries(writesOf(program))) {
        const call = await program.run(prepare);
        await rivals.race(name, async () => program.run(call));
      }
      assert.deepEqual(program.errors, []);
    });
  });

  it('removes a long log at a completion beside a worker with a backlog', async () => {
    await withTestCluster({}, async (cluster) => {
      const program = SimulatedProgram.start(cluster, 'program');
      const queue = program.queue('q');
      const prepare = writesOf(program)['moveToCompleted that removes a long log'];
      await program.run(async () => queue.addBulk(jobsOf(3_000, { removeOnComplete: true })));
      const rivals = new Rivals(cluster);
      rivals.startWorker();
      for (let round = 0; round < 3; round += 1) {
        const call = await program.run(prepare);
        await rivals.race('the completion', async () => program.run(call));
      }
    });
  });

  it('commits large flows over the same queues in opposite order, though these have no meta', async () => {
    await withTestCluster({}, async (cluster) => {
      const rivals = new Rivals(cluster);
      const orders = [
        ['a', 'b'],
        ['b', 'a'],
      ] as const;
      const adds = orders.map((order) => {
        rivals.startProducer(order[0]);
        const program = SimulatedProgram.start(cluster, `flows-${order[0]}`);
        const flows = program.flows();
        return async () => program.run(async () => flows.add(flowOf(order[0], order.toReversed(), 200)));
      });
      for (let round = 0; round < 3; round += 1)
        await rivals.race('a flow', async () => Promise.all(adds.map(async (add) => add())));
      for (const name of ['a', 'b']) {
        cluster.kill(`producer-${name}`);
        assert.equal(await cluster.client.count({ prefix: `bullmq/bull:${name}/queued/delayed/` }), 600);
      }
    });
  });
});
