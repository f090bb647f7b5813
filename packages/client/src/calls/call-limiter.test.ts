import assert from 'node:assert/strict';
import test from 'node:test';
import { CallLimiter } from './call-limiter.ts';
import { ManualClock } from '../testing/manual-clock.ts';

const within = (ms: number) => ({ deadlineMs: ms, timeoutMs: ms });

test('calls beyond the limit are queued, first in, first out', async () => {
  const limiter = new CallLimiter(1, 10, new ManualClock());
  assert.equal(limiter.acquire(within(1_000), undefined), null, 'the first slot is free at once');
  const order: string[] = [];
  const second = limiter.acquire(within(1_000), undefined)?.then(() => order.push('second'));
  const third = limiter.acquire(within(1_000), undefined)?.then(() => order.push('third'));
  limiter.release();
  await second;
  assert.deepEqual(order, ['second']);
  limiter.release();
  await third;
  assert.deepEqual(order, ['second', 'third']);
});

test('calls are refused when the queue is full', async () => {
  const limiter = new CallLimiter(1, 1, new ManualClock());
  await limiter.acquire(within(1_000), undefined);
  const waiting = limiter.acquire(within(1_000), undefined);
  await assert.rejects(async () => limiter.acquire(within(1_000), undefined), { code: 'client-overloaded' });
  limiter.release();
  await waiting;
});

test('a queued call ends at its deadline, and leaves no timer', async () => {
  const clock = new ManualClock();
  const limiter = new CallLimiter(1, 10, clock);
  await limiter.acquire(within(1_000), undefined);
  const waiting = assert.rejects(async () => limiter.acquire(within(100), undefined), {
    code: 'deadline-exceeded',
  });
  clock.advance(100);
  await waiting;
  const next = limiter.acquire(within(1_000), undefined);
  limiter.release();
  await next;
  assert.equal(clock.pending, 0);
});

test('a queued call ends when its signal is aborted', async () => {
  const limiter = new CallLimiter(1, 10, new ManualClock());
  await limiter.acquire(within(1_000), undefined);
  const abort = new AbortController();
  const waiting = assert.rejects(async () => limiter.acquire(within(1_000), abort.signal), {
    code: 'cancelled',
    cause: 'enough',
  });
  abort.abort('enough');
  await waiting;
});

test('close refuses queued and new calls, and resolves when the last call has settled', async () => {
  const limiter = new CallLimiter(1, 10, new ManualClock());
  await limiter.acquire(within(1_000), undefined);
  const waiting = assert.rejects(async () => limiter.acquire(within(1_000), undefined), {
    code: 'client-closed',
  });
  let isClosed = false;
  const closed = limiter.close().then(() => {
    isClosed = true;
  });
  await waiting;
  await assert.rejects(async () => limiter.acquire(within(1_000), undefined), { code: 'client-closed' });
  assert.equal(isClosed, false);
  limiter.release();
  await closed;
  assert.equal(isClosed, true);
});
