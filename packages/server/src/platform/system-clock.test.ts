import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import { test } from 'node:test';
import { SystemClock } from './system-clock.ts';

const dayMs = 24 * 60 * 60 * 1000;

test('a timer may be longer than the 24 days that Node supports', (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  syncBuiltinESMExports();
  context.after(() => {
    context.mock.timers.reset();
    syncBuiltinESMExports();
  });
  const clock = new SystemClock();
  const fired: string[] = [];
  clock.setTimer(60 * dayMs, () => fired.push('sixty days'));
  clock.setTimer(60 * dayMs, () => fired.push('cancelled')).cancel();
  const late = clock.setTimer(60 * dayMs, () => fired.push('cancelled late'));
  for (let day = 0; day < 59; day += 1) context.mock.timers.tick(dayMs);
  assert.deepEqual(fired, []);
  late.cancel();
  context.mock.timers.tick(2 * dayMs);
  assert.deepEqual(fired, ['sixty days']);
});

test('the fake timers of a test do not stop the clock', async (context) => {
  context.mock.timers.enable();
  const clock = new SystemClock();
  await new Promise<void>((resolve) => clock.defer(resolve));
  await new Promise<void>((resolve) => clock.setTimer(1, resolve));
});

test('a timer whose time has passed fires without a warning', async (context) => {
  const warn = context.mock.method(process, 'emitWarning', () => {});
  await new Promise<void>((resolve) => new SystemClock().setTimer(-6, resolve));
  assert.equal(warn.mock.callCount(), 0);
});
