import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import test from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { SendQueue } from './send-queue.ts';

/** Whether a send comes before a step of the program that was scheduled earlier. */
async function isEarly(queue) {
  let hasStepped = false;
  const step = nextIteration().then(() => (hasStepped = true));
  const result = await new Promise((resolve) => queue.add(() => resolve(!hasStepped)));
  await step;
  await nextIteration();
  return result;
}

test('only pauses earn early runs, and only a few can be saved up', async () => {
  let nowMs = 0;
  const queue = new SendQueue(() => nowMs);
  const countEarly = async () => {
    let count = 0;
    for (let send = 0; send < 30; send++, nowMs += 2) if (await isEarly(queue)) count += 1;
    return count;
  };
  assert.equal(await countEarly(), 16);
  nowMs += 35;
  assert.equal(await countEarly(), 3);
  nowMs += 3_600_000;
  assert.equal(await countEarly(), 16);
});

for (const [way, earlierSends] of Object.entries({ early: 0, 'at the end of the iteration': 16 })) {
  test(`a run ${way} follows all promises, keeps the order and the contexts, and flushes last`, async () => {
    const queue = new SendQueue(() => 0);
    for (let send = 0; send < earlierSends; send++) await isEarly(queue);
    const context = new AsyncLocalStorage();
    const calls = [];
    const note = () => calls.push(context.getStore());
    const flushed = new Promise((resolve) => queue.addFlush(() => resolve([...calls])));
    context.run('first', () => queue.add(() => note() && context.run('lower layer', () => queue.add(note))));
    for (let hop = 0; hop < 20; hop++) await Promise.resolve();
    context.run('second', () => queue.add(note));
    assert.deepEqual(await flushed, ['first', 'second', 'lower layer']);
  });
}
