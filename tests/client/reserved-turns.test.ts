import assert from 'node:assert/strict';
import test from 'node:test';
import { holdMinMs } from '@quorate/protocol';
import { openTestCluster } from 'quorate/testing';

for (const [end, finish] of [
  ['stops', () => {}],
  ['closes', (client) => client.close()],
  ['throws', (client) => assert.rejects(client.values('').update('n', () => assert.fail()))],
] as const) {
  test(`loops on a busy key run each function once, and a client that ${end} frees its reserved place`, async () => {
    await using cluster = await openTestCluster({ members: 3 });
    const results: number[] = [];
    let runs = 0;
    const add = (n = 0): number => {
      runs += 1;
      return n + 1;
    };
    const loops = [10, 20, 30, 40].map(async (updates) => {
      const { client } = cluster.startProcess(`loop-${updates}`);
      for (let done = 0; done < updates; done += 1) {
        const startMs = cluster.clock.nowMs();
        results.push(await client.values('').update('n', add));
        assert(
          cluster.clock.nowMs() - startMs < holdMinMs,
          'an unused turn has expired on the simulated clock',
        );
      }
      await finish(client);
    });
    await Promise.all(loops);
    assert.deepEqual([new Set(results).size, await cluster.client.values('').get('n')], [100, 100]);
    assert(runs <= 120, `${runs} runs`);
  });
}
