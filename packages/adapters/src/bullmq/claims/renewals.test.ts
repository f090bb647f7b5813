import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { Renewals } from './renewals.ts';

const lockDuration = 30_000;

/** Renewals that each end `latencyMs` after their start, on a clock that only they advance. */
function start(context: TestContext) {
  const state = { nowMs: 0, latencyMs: 0, writes: 0 };
  context.mock.method(performance, 'now', () => state.nowMs);
  const renew = async (): Promise<boolean[]> => {
    const endMs = state.nowMs + state.latencyMs;
    state.writes += 1;
    await Promise.resolve();
    state.nowMs = Math.max(state.nowMs, endMs);
    return [true];
  };
  const renewals = new Renewals({ renew }, { lockDuration }, AbortSignal.abort());
  const extend = async () => renewals.extend(['1'], ['token'], lockDuration);
  return { state, renewals, extend };
}

test('slow renewals in a row stretch the claims, but two that meet one outage do not', async (context) => {
  const { state, renewals, extend } = start(context);
  state.latencyMs = 10_000;
  await Promise.all([extend(), extend()]);
  assert.equal(renewals.claimMs, lockDuration);
  await extend();
  assert.equal(renewals.claimMs, 240_000);
  await renewals.add('1', { token: 'token', lockDuration, sinceMs: state.nowMs }, true);
  assert.equal(renewals.claimMs, lockDuration, 'a quick claim ends the stretching');
});

test('a stretched claim skips a renewal only while it outlasts that renewal', async (context) => {
  const { state, renewals, extend } = start(context);
  await renewals.add('1', { token: 'token', lockDuration, sinceMs: 0 }, true);
  state.latencyMs = 1_500;
  for (let count = 0; count < 4; count += 1) await extend();
  assert.deepEqual([renewals.claimMs, state.writes], [36_000, 3]);
  state.nowMs += 5_000;
  await extend();
  assert.equal(state.writes, 4);
});
