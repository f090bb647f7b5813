import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setImmediate as immediate } from 'node:timers/promises';
import { MessageChannel } from 'node:worker_threads';
import { QuorateError } from '@quorate/client';
import { withinTime } from './outages.ts';

/** Starts a request with a timeout of 1 ms, and then blocks the event loop for longer. A message stands for the answer. */
async function requestAndBlock(context: TestContext, isAnswered: boolean): Promise<string> {
  const { port1, port2 } = new MessageChannel();
  context.after(() => port1.close());
  const answer = Promise.withResolvers<string>();
  port2.on('message', answer.resolve);
  // From here, the event loop runs its timers before it polls for I/O.
  await immediate();
  const result = withinTime({ totalMs: 1, requestMs: null }, async ({ signal }) => {
    signal.addEventListener('abort', () => answer.reject(new QuorateError('cancelled', 'cancelled')));
    return answer.promise;
  });
  if (isAnswered) port1.postMessage('answer');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
  return result;
}

test('an answer that has arrived while the event loop was blocked wins over the timeout', async (context) => {
  assert.equal(await requestAndBlock(context, true), 'answer');
});

test('a request without an answer still times out after the event loop was blocked', async (context) => {
  await assert.rejects(requestAndBlock(context, false), { message: /did not finish the call within 1 ms/ });
});
