import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { Renewals } from './renewals.ts';

const lockDuration = 10_000;

/** Makes a `Renewals` with a fake clock. Each renewal advances the clock to `latencyMs` after the renewal's start. */
function start(context: TestContext, settings = { lockDuration }) {
  const state = { nowMs: 0, latencyMs: 0, writes: 0 };
  // A second mock of one method would restore the first mock at the end, and so stop the clock for later test files.
  context.mock.reset();
  context.mock.method(performance, 'now', () => state.nowMs);
  const renew = async (): Promise<boolean[]> => {
    const endMs = state.nowMs + state.latencyMs;
    state.writes += 1;
    await Promise.resolve();
    state.nowMs = Math.max(state.nowMs, endMs);
    return [true];
  };
  const renewals = new Renewals({ renew }, settings, AbortSignal.abort());
  const extend = async () => renewals.extend(['1'], ['token'], settings.lockDuration);
  return { state, renewals, extend };
}

test('slow renewals in a row stretch the locks, but two that meet one outage do not', async (context) => {
  const { state, renewals, extend } = start(context);
  state.latencyMs = 1_000;
  await Promise.all([extend(), extend()]);
  assert.equal(renewals.lockMs, lockDuration);
  await extend();
  assert.equal(renewals.lockMs, 24_000);
  await renewals.add('1', { token: 'token', lockDuration, sinceMs: state.nowMs }, true);
  assert.equal(renewals.lockMs, lockDuration, 'a quick fetch ends the stretching');
});

test("however slow the renewals are, no lock is stretched beyond BullMQ's default", async (context) => {
  for (const [given, lockMs] of [
    [2_000, 30_000],
    [30_000, 30_000],
    [60_000, 60_000],
  ]) {
    const { state, renewals, extend } = start(context, { lockDuration: given });
    state.latencyMs = 10_000;
    for (let count = 0; count < 3; count += 1) await extend();
    assert.equal(renewals.lockMs, lockMs);
  }
});

test('a stretched lock skips a renewal only while it outlasts that renewal', async (context) => {
  const { state, renewals, extend } = start(context);
  await renewals.add('1', { token: 'token', lockDuration, sinceMs: 0 }, true);
  state.latencyMs = 500;
  for (let count = 0; count < 4; count += 1) await extend();
  assert.deepEqual([renewals.lockMs, state.writes], [12_000, 3]);
  state.nowMs += 2_000;
  await extend();
  assert.equal(state.writes, 4);
});

test('when one lock is due, a newer one is renewed in the same request', async (context) => {
  let nowMs = 0;
  context.mock.method(performance, 'now', () => nowMs);
  const requests: string[][] = [];
  const renew = async (locks: readonly { id: string }[]): Promise<boolean[]> => {
    requests.push(locks.map(({ id }) => id));
    return locks.map(() => true);
  };
  const closing = new AbortController();
  context.after(() => closing.abort());
  const renewals = new Renewals({ renew }, { lockDuration }, closing.signal);
  await renewals.add('old', { token: 'token', lockDuration, sinceMs: nowMs }, true);
  nowMs = 0.6 * lockDuration;
  await renewals.add('new', { token: 'token', lockDuration, sinceMs: nowMs }, true);
  renewals.noteCall(0);
  assert.deepEqual(requests, [['old', 'new']]);
});
