import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { QuorateError } from '@quorate/client';
import { ManualClock } from '@quorate/client/testing';
import { KeyBatcher, waitingMax } from './key-batcher.ts';

const timeoutMs = () => 1_000;
const probe = async () => null;

/** A batcher whose calls fail after `failMs`, until `recover` is called. A request is the time of its arrival. */
function inOutage(commitFailure: QuorateError, failMs = timeoutMs()) {
  const clock = new ManualClock();
  const recovery = Promise.withResolvers<void>();
  const committed: number[] = [];
  const ends: Record<number, string> = {};
  const answer = async (failure: QuorateError) => {
    const timeout = Promise.withResolvers<void>();
    const cancel = clock.setTimer(failMs, () => timeout.reject(failure));
    await Promise.race([recovery.promise, timeout.promise]).finally(cancel);
  };
  const batcher = new KeyBatcher<number, number>(
    {
      commit: async (requests) => {
        await answer(commitFailure);
        committed.push(...requests);
        return [...requests];
      },
      probe: async () => answer(new QuorateError('no-leader', 'no answer')),
      timeoutMs,
    },
    clock,
  );
  const runUntil = async (endMs: number, arrivals: readonly number[]) => {
    for (await nextIteration(); clock.nowMs() < endMs; await nextIteration()) {
      const nowMs = clock.nowMs();
      if (arrivals.includes(nowMs)) {
        void batcher
          .add('a', nowMs)
          .then(
            () => 'done',
            (error: unknown) => (error instanceof QuorateError ? `${error.code}, ${error.outcome}` : error),
          )
          .then((end) => (ends[nowMs] = `${String(end)} after ${clock.nowMs() - nowMs}`));
      }
      await nextIteration();
      clock.advance(100);
    }
  };
  return { clock, committed, ends, runUntil, recover: recovery.resolve };
}

test('in an outage, each request fails one timeout after its own arrival', async () => {
  const { clock, ends, runUntil } = inOutage(new QuorateError('no-leader', 'no answer'));
  const arrivals = [0, 100, 500, 900, 1_100, 1_900, 2_500, 5_000];
  await runUntil(6_000, arrivals);
  assert.deepEqual(ends, Object.fromEntries(arrivals.map((ms) => [ms, 'no-leader, none after 1000'])));
  assert.equal(clock.pending, 0);
});

test('after an outage, only the requests that have not timed out are committed', async () => {
  const { clock, committed, ends, runUntil, recover } = inOutage(
    new QuorateError('unknown-outcome', 'no answer'),
  );
  await runUntil(1_500, [0, 200, 800, 1_200]);
  recover();
  await runUntil(1_600, []);
  assert.deepEqual(ends, {
    0: 'unknown-outcome, unknown after 1000',
    200: 'deadline-exceeded, none after 1000',
    800: 'done after 700',
    1200: 'done after 300',
  });
  assert.deepEqual(committed, [800, 1_200]);
  assert.equal(clock.pending, 0);
});

test('if calls give up early, a request fails only after a whole call of its time has failed', async () => {
  const { committed, ends, runUntil, recover } = inOutage(new QuorateError('no-leader', 'no answer'), 400);
  await runUntil(1_100, [0, 100, 500]);
  recover();
  await runUntil(1_200, []);
  assert.deepEqual(ends, {
    0: 'no-leader, none after 400',
    100: 'no-leader, none after 700',
    500: 'done after 600',
  });
  assert.deepEqual(committed, [500]);
});

test('a slow failure that is no outage does not limit the requests behind it', async () => {
  const { ends, runUntil, recover } = inOutage(new QuorateError('conflict', 'others were quicker'));
  await runUntil(1_500, [0, 200]);
  recover();
  await runUntil(1_600, []);
  assert.deepEqual(ends, { 0: 'conflict, none after 1000', 200: 'done after 1300' });
});

test('a commit with an unknown outcome fails only its own requests, and is not retried', async () => {
  const batches: (readonly number[])[] = [];
  const first = Promise.withResolvers<number[]>();
  const batcher = new KeyBatcher<number, number>(
    {
      commit: async (requests) => (batches.push(requests) === 1 ? first.promise : [...requests]),
      probe,
      timeoutMs,
    },
    new ManualClock(),
  );
  const failed = [1, 2].map(async (n) => assert.rejects(batcher.add('a', n), { code: 'unknown-outcome' }));
  await nextIteration();
  const later = [3, 4].map(async (n) => batcher.add('a', n));
  assert.equal(await batcher.add('b', 5), 5);
  first.reject(new QuorateError('unknown-outcome', 'no answer'));
  await Promise.all(failed);
  assert.deepEqual(await Promise.all(later), [3, 4]);
  assert.deepEqual(batches, [[1, 2], [5], [3, 4]]);
});

test('a full backlog refuses requests for its own key, until it has been committed', async () => {
  const batcher = new KeyBatcher<number, number>({
    commit: async (requests) => [...requests],
    probe,
    timeoutMs,
  });
  const admitted = Array.from({ length: waitingMax }, (_, n) => batcher.add('a', n));
  const refused = assert.rejects(batcher.add('a', 0), { code: 'client-overloaded' });
  assert.equal(await batcher.add('b', 1), 1);
  await refused;
  assert.ok((await Promise.all(admitted)).every((result, n) => result === n));
  assert.equal(await batcher.add('a', 2), 2);
});

test('a key keeps nothing after its last batch', async () => {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  const batcher = new KeyBatcher<number, object>({
    commit: async (requests) => requests.map(() => ({})),
    probe,
    timeoutMs,
  });
  const result = new WeakRef(await batcher.add('a', 1));
  await nextIteration();
  collectGarbage();
  assert.equal(result.deref(), undefined);
  await batcher.add('a', 2);
});
