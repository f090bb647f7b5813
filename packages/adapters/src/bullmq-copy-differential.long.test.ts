// Runs random sequences of BullMQ's calls on Redis and on Quorate, as the differential test does. Whenever no job is
// active, it replaces Quorate's queues by a copy of those on Redis. All later calls must still have the same effects.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRedisBackend, Queue } from 'bullmq';
import { Redis } from 'ioredis';
import { copyQueues, quorateBackend } from './bullmq.ts';
import { Comparison } from './testing/bullmq-comparison.ts';
import { queueNames } from './testing/bullmq-subject.ts';
import { findRedis, startRedis } from './testing/redis-server.ts';
import { startMember } from './testing/test-member.ts';

/** `QUORATE_BULLMQ_SEEDS=1000` tries more sequences, from `QUORATE_BULLMQ_SEED` on. */
const firstSeed = Number(process.env['QUORATE_BULLMQ_SEED'] ?? 1);
const count = Number(process.env['QUORATE_BULLMQ_SEEDS'] ?? 8);
const program = findRedis();
const skip = program === undefined && 'needs redis-server or valkey-server';

test('after a copy, random calls have the same effects on Quorate as on its source', { skip }, async (t) => {
  const client = await startMember();
  const server = await startRedis(program ?? '');
  const connection = new Redis({ path: server.socket, maxRetriesPerRequest: null });
  t.after(async () => {
    connection.disconnect();
    await server.stop();
  });
  const backends = {
    redis: { backend: createRedisBackend, connection },
    quorate: { backend: quorateBackend({ client, timeoutMs: 600_000 }), connection },
  };
  t.mock.timers.enable({ apis: ['Date'] });
  const failures: string[] = [];
  const copiedStates = new Set<string>();
  for (let seed = firstSeed; seed < firstSeed + count; seed += 1) {
    const options = { connection, prefix: `p${seed}`, skipMetasUpdate: true };
    const from = queueNames.map((name) => new Queue(name, options, createRedisBackend));
    const comparison = new Comparison(seed, backends, t.mock.timers);
    const replaceByCopy = async () => {
      if ((await connection.exists(from.map((queue) => queue.toKey('id')))) === 0) return;
      const deletions = [];
      for await (const entry of client.range({ prefix: `bullmq/p${seed}:` }, { keysOnly: true }))
        if (!/\/(events|clients)\//.test(entry.keyText())) deletions.push(entry.key);
      await Promise.all(deletions.map(async (key) => client.delete(key)));
      for (const { counts } of (await copyQueues({ from, client })).queues)
        for (const [state, jobs] of Object.entries(counts)) if (jobs > 0) copiedStates.add(state);
    };
    try {
      await comparison.run(40, replaceByCopy);
    } catch (error) {
      const heading = `QUORATE_BULLMQ_SEED=${seed} differs at its last call (+ is Quorate, - is Redis):`;
      failures.push([heading, ...comparison.calls, String(error)].join('\n'));
    } finally {
      await Promise.all([comparison, ...from].map(async (one) => one.close()));
    }
  }
  assert.ok(
    failures.length === 0,
    `${failures.length} of ${count} sequences differ\n\n${failures.join('\n\n')}`,
  );
  if (count >= 8) assert.equal(copiedStates.size, 6, 'jobs of every state were copied');
});
