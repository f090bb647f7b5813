import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@quorate/replica/testing';
import { AnswerBudget } from './answer-budget.ts';

test('an iteration makes 4 MiB of answers, and later iterations make the others in order', async () => {
  const deferred: (() => void)[] = [];
  const turns = new AnswerBudget(
    Object.assign(new ManualClock(), { defer: (work: () => void) => deferred.push(work) }),
  );
  const made: number[] = [];
  const make = (index: number): number => {
    if (index === 5) throw new RangeError('no such revision');
    return made.push(index);
  };
  const answers = Promise.allSettled(
    Array.from({ length: 10 }, async (_, index) =>
      turns.run(
        () => make(index),
        () => 1024 * 1024,
      ),
    ),
  );
  assert.deepEqual(made, [0, 1, 2, 3]);
  deferred.shift()?.();
  assert.deepEqual(made.slice(4), [4, 6, 7, 8]);
  deferred.shift()?.();
  assert.deepEqual([made.slice(8), deferred], [[9], []]);
  assert.equal(
    (await answers).findIndex(({ status }) => status === 'rejected'),
    5,
  );
});

test('an answer that would be made after its deadline is refused', () => {
  const deferred: (() => void)[] = [];
  let nowMs = 0;
  const turns = new AnswerBudget(
    Object.assign(new ManualClock(), {
      defer: (work: () => void) => deferred.push(work),
      monotonicMs: () => nowMs,
    }),
  );
  const ask = (timeoutMs: number): unknown =>
    turns.run(
      () => (nowMs += 10),
      () => 1024 * 1024,
      nowMs + timeoutMs,
    );
  for (let count = 0; count < 300; count += 1) void ask(5000);
  for (let turn = 0; turn < 24; turn += 1) deferred.shift()?.();
  assert.throws(() => ask(1000), { message: 'etcdserver: too many requests', outcome: 'none' });
  assert(ask(5000) instanceof Promise);
});
