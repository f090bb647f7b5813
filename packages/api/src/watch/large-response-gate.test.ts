import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '@quorate/replica/testing';
import { LargeResponseGate } from './large-response-gate.ts';

test('a large response waits until another one has left, was abandoned or has stalled', async () => {
  const clock = new ManualClock();
  const gate = new LargeResponseGate(clock);
  const streams = Array.from({ length: 5 }, () => new AbortController());
  const admitted: (() => void)[] = [];
  const all = streams.map(async ({ signal }) => admitted.push(await gate.enter(3 * 1024 * 1024, signal)));
  await setImmediate();
  assert.equal(admitted.length, 2);
  admitted[0]?.();
  streams[1]?.abort();
  await setImmediate();
  assert.equal(admitted.length, 4);
  await clock.advance(30_000);
  await Promise.all(all);
  assert.equal(admitted.length, 5);
});

test('many stalled streams get ever shorter turns, and later streams a whole one', async () => {
  const clock = new ManualClock();
  const gate = new LargeResponseGate(clock);
  let admitted = 0;
  const enter = async (): Promise<void> => {
    await gate.enter(3 * 1024 * 1024, new AbortController().signal);
    admitted += 1;
  };
  const all = Array.from({ length: 502 }, enter);
  await clock.advance(75_000);
  assert.equal(admitted, 502);
  all.push(enter());
  await clock.advance(29_000);
  assert.equal(admitted, 502);
  await clock.advance(1_000);
  await Promise.all(all);
});
