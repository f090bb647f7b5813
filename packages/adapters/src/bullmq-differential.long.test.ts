// Runs random sequences of BullMQ's public calls on Quorate and on a real Redis or Valkey, which is the specification.
// After each call it compares the result or error, the events, and all jobs with their states, order and fields.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createRedisBackend } from 'bullmq';
import { Redis } from 'ioredis';
import { quorateBackend } from './bullmq.ts';
import { type Backends, Comparison, type WallClock } from './testing/bullmq-comparison.ts';
import { findRedis, startRedis } from './testing/redis-server.ts';
import { startMember } from './testing/test-member.ts';

const defaultCount = 18;
/**
 * `QUORATE_BULLMQ_SEEDS=1000` tries more sequences; `QUORATE_BULLMQ_SEED=4711` repeats one, or is the first of
 * those.
 */
const only = process.env['QUORATE_BULLMQ_SEED'];
const firstSeed = Number(only ?? 1);
const count = Number(process.env['QUORATE_BULLMQ_SEEDS'] ?? (only === undefined ? defaultCount : 1));
const changesPerSeed = 40;
const hangMs = 600_000;

/** What must have happened in a default run, so that a change to the generator cannot leave the test empty. */
const mustReach = [
  'add addBulk getNextJob moveToCompleted moveToFailed moveToDelayed moveToWait moveToWaitingChildren extendLock',
  'retry retryJobs promote promoteJobs changeDelay changePriority log clearLogs updateProgress updateData',
  'remove removeChildDependency removeUnprocessedChildren drain clean obliterate upsertJobScheduler removeJobScheduler',
  'pause resume setGlobalConcurrency setGlobalRateLimit rateLimit removeDeduplicationKey getJobs getMetrics',
  'event:deduplicated event:duplicated event:drained event:removed event:retries-exhausted event:waiting-children',
  'error:-1 error:-2 error:-3 error:-4 error:-6',
].flatMap((line) => line.split(' '));

const program = findRedis();
const skip = program === undefined && 'needs redis-server or valkey-server';

type Result = { readonly compared: number; readonly reached: ReadonlySet<string>; readonly failure?: string };

async function compare(seed: number, backends: Backends, clock: WallClock): Promise<Result> {
  const comparison = new Comparison(seed, backends, clock);
  const { calls, reached } = comparison;
  const ended = new AbortController();
  // A missing event would otherwise hang the test, without a word about the seed.
  const hang = sleep(hangMs, undefined, ended).then(() => assert.fail('the call or its events never ended'));
  try {
    return { compared: await Promise.race([comparison.run(changesPerSeed), hang]), reached };
  } catch (error) {
    const heading = `QUORATE_BULLMQ_SEED=${seed} differs at its last call (+ is Quorate, - is Redis):`;
    return { compared: 0, reached, failure: [heading, ...calls, String(error)].join('\n') };
  } finally {
    ended.abort();
    await comparison.close();
  }
}

test('random sequences of calls have the same effects on Quorate as on Redis', { skip }, async (t) => {
  const client = await startMember();
  const server = await startRedis(program ?? '');
  const connection = new Redis({ path: server.socket, maxRetriesPerRequest: null });
  t.after(async () => {
    connection.disconnect();
    await server.stop();
  });
  const backends: Backends = {
    redis: { backend: createRedisBackend, connection },
    // The adapter ignores the connection. It is given so that no mistake can lead BullMQ to its default address.
    quorate: { backend: quorateBackend({ client, timeoutMs: 600_000 }), connection },
  };
  t.mock.timers.enable({ apis: ['Date'] });
  const results: Result[] = [];
  for (let seed = firstSeed; seed < firstSeed + count; seed += 1)
    results.push(await compare(seed, backends, t.mock.timers));
  const failures = results.flatMap(({ failure }) => failure ?? []);
  const compared = results.reduce((sum, result) => sum + result.compared, 0);
  t.diagnostic(`${compared} of ${count * changesPerSeed} changes compared`);
  assert.ok(
    failures.length === 0,
    `${failures.length} of ${count} sequences differ\n\n${failures.join('\n\n')}`,
  );
  if (firstSeed !== 1 || count < defaultCount) return;
  assert.ok(compared > 0.8 * count * changesPerSeed, 'known differences end few sequences');
  const missed = mustReach.filter((name) => !results.some(({ reached }) => reached.has(name)));
  assert.deepEqual(missed, [], 'the sequences reach these calls, events and errors');
});
