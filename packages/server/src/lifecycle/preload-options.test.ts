import assert from 'node:assert/strict';
import { test } from 'node:test';
import { preloadOptions } from './preload-options.ts';

test('the timer of a preload keeps no process alive, and can be cancelled', async () => {
  const timers = (): number => process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length;
  const before = timers();
  const stopping = new AbortController();
  const sleeping = preloadOptions(true, Infinity).sleep(3_600_000, stopping.signal);
  assert.equal(timers(), before);
  stopping.abort();
  await assert.rejects(sleeping, { name: 'AbortError' });
});

test('a preload gets only what the process leaves of its memory limit', () => {
  assert.ok(preloadOptions(false, 1024 * 1024).availableBytes() < 0);
  assert.ok(preloadOptions(false, Infinity).availableBytes() > 0);
});
