import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { keepSampling } from './sampling.ts';

test('sampling goes on when a worker thread ends', async () => {
  const thread = new Worker('setInterval(() => {}, 1_000)', { eval: true });
  await once(thread, 'online');
  const end = new AbortController();
  let [hasEnded, samplesAfter] = [false, 0];
  thread.once('exit', () => (hasEnded = true));
  const append = () => {
    if (!hasEnded) void thread.terminate();
    else if ((samplesAfter += 1) === 2) end.abort();
  };
  await keepSampling({ append }, 'guest', 0, end.signal);
  assert.equal(samplesAfter, 2);
});
