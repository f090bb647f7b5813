import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { operation } from '@quorate/client';
import { sendQueue } from '@quorate/grpc/send-queue';
import fc from 'fast-check';
import { TestCluster } from './harness/test-cluster.ts';

let cluster;
before(async () => (cluster = await TestCluster.start({ secure: false })));
after(() => cluster[Symbol.asyncDispose]());

/** Blocks this process until another one has read the key, and until `ms` have passed. */
function blockUntilStored(key, ms) {
  const url = `http://${cluster.endpoints[0]}/kv/${key}`;
  const script = `setTimeout(() => {}, ${ms}); while (!(await fetch('${url}')).ok);`;
  execFileSync(process.execPath, ['--input-type=module', '-e', script], { timeout: 120_000 });
}

test('requests leave before the next step, and answers that arrive during a long step count', async () => {
  const timeoutMs = 6_000;
  const leader = await cluster.leader();
  await using client = cluster.connect({ endpoints: [leader.endpoint] });
  await client.put('first', 'opens the client session');
  await setTimeout(200);
  // The step is scheduled first, so nothing that waits for the end of the iteration can come before it.
  const step = setImmediate().then(() => blockUntilStored('batched', timeoutMs + 100));
  const calls = [
    client.get('first', { timeoutMs }),
    client.count({ prefix: 'first' }, { timeoutMs }),
    client.put('batched', '', { timeoutMs }),
  ];
  const [entry, count] = await Promise.all([...calls, step]);
  assert.deepEqual([entry.text(), count], ['opens the client session', 1]);
});

// biome-ignore format: a table
const writes = {
  put: (client, key, value) => client.put(key, value),
  set: (client, key, value) => client.set(key, value),
  previous: (client, key, value) => client.put(key, value, { previous: true }),
  transaction: (client, key, value) => client.transaction().then(operation.put(key, value)).commit(),
};
const pauses = {
  none: () => undefined,
  tick: () => new Promise((resolve) => process.nextTick(resolve)),
  iteration: () => setImmediate(),
  /** The next requests leave early. */
  idle: () => setTimeout(25),
  /** The next requests wait for the end of the iteration. */
  async busy() {
    for (let run = 0; run < 16; run++) await new Promise((resolve) => sendQueue.add(resolve));
  },
};

test('writes to a key keep their order, whether they leave early or at the end of an iteration', async () => {
  const { client } = cluster;
  const step = fc.record({
    write: fc.constantFrom(...Object.keys(writes)),
    key: fc.constantFrom('a', 'b'),
    pause: fc.constantFrom('none', 'none', 'none', ...Object.keys(pauses)),
  });
  let round = 0;
  const keepsOrder = async (steps) => {
    const prefix = `order/${(round += 1)}/`;
    const { revision } = await client.put('mark', '');
    const calls = [];
    for (const [index, { write, key, pause }] of steps.entries()) {
      if (pause !== 'none') await pauses[pause]();
      calls.push(writes[write](client, prefix + key, String(index)));
    }
    await Promise.all(calls);
    const seen = [];
    for await (const { entry } of client.watch({ prefix }, { startRevision: revision })) {
      if (seen.push(Number(entry.text())) === steps.length) break;
    }
    for (const key of ['a', 'b']) {
      const ofKey = (indexes) => indexes.filter((index) => steps[index].key === key);
      assert.deepEqual(ofKey(seen), ofKey([...steps.keys()]));
    }
  };
  const programs = fc.array(step, { minLength: 10, maxLength: 30 });
  await fc.assert(fc.asyncProperty(programs, keepsOrder), { seed: 1, numRuns: 60 });
});
