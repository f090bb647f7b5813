import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@quorate/replica/testing';
import { Pace } from './pace.ts';

/** Starts the pause after a step of this duration. */
async function rest(
  clock: ManualClock,
  stepMs: number,
  pace = new Pace(clock),
): Promise<{ isOver: boolean }> {
  const startedMs = clock.monotonicMs();
  await clock.advance(stepMs);
  const state = { isOver: false };
  void pace.restAfter(startedMs).then(() => (state.isOver = true));
  await clock.settle();
  return state;
}

test('the pause is as long as the step', async () => {
  const clock = new ManualClock();
  const state = await rest(clock, 20);
  await clock.advance(19);
  assert.equal(state.isOver, false);
  await clock.advance(1);
  assert.equal(state.isOver, true);
});

test('the pause after a very long step is limited', async () => {
  const clock = new ManualClock();
  const state = await rest(clock, 3_600_000);
  await clock.advance(50);
  assert.equal(state.isOver, true);
});

test('there is a pause even after a step that took no time', async () => {
  const clock = new ManualClock();
  const state = await rest(clock, 0);
  assert.equal(state.isOver, false);
  await clock.advance(1);
  assert.equal(state.isOver, true);
});

test('the shortest pause can be raised for steps that keep the disk busy', async () => {
  const clock = new ManualClock();
  const state = await rest(clock, 1, new Pace(clock, { restMinMs: 10 }));
  await clock.advance(9);
  assert.equal(state.isOver, false);
  await clock.advance(1);
  assert.equal(state.isOver, true);
});

test('short steps form a burst, and the pause afterwards is as long as all of them', async () => {
  const clock = new ManualClock();
  const pace = new Pace(clock, { burstMs: 2 });
  for (let step = 0; step < 3; step += 1) {
    assert.equal((await rest(clock, 0.6, pace)).isOver, true);
  }
  const state = await rest(clock, 0.6, pace);
  await clock.advance(2.3);
  assert.equal(state.isOver, false);
  await clock.advance(0.2);
  assert.equal(state.isOver, true);
});

test('time that other work got in advance shortens the next pause, up to one burst', async () => {
  const clock = new ManualClock();
  const pace = new Pace(clock, { burstMs: 2, restMinMs: 10 });
  const long = await rest(clock, 3, pace);
  await clock.advance(10);
  assert.equal(long.isOver, true);
  assert.equal((await rest(clock, 3.9, pace)).isOver, true);
  assert.equal((await rest(clock, 0.2, pace)).isOver, false);
});
