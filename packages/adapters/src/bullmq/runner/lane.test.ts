import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers';
import { QuorateClient } from '@quorate/client';
import { startMember } from '../../testing/test-member.ts';
import { QueueKeys } from '../store/layout.ts';
import { Contention } from './contention.ts';
import { Lane } from './lane.ts';
import { RangeBounds } from './range-bounds.ts';
import { ReadCache } from './read-cache.ts';

const client = await startMember();

test('a lane starts its commit before the next callback of the event loop, which may compute for long', async (context) => {
  const queue = new QueueKeys('bull:q');
  const memory = {
    bounds: new RangeBounds(client),
    cache: new ReadCache(queue),
    contention: new Contention(),
  };
  const lane = new Lane({
    client,
    queue,
    memory,
    timeouts: null,
    withRoom: (write) => write(),
    onEvents() {},
    onIdle() {},
  });
  const transact = context.mock.method(QuorateClient.prototype, 'transact');
  // Both callbacks run in the same iteration of the event loop.
  const [, commitsAtNextCallback] = await Promise.all([
    new Promise((resolve) => {
      setImmediate(() => resolve(lane.submit({ run: async (tx) => tx.put(queue.limiter, '') }).result));
    }),
    new Promise((resolve) => {
      setImmediate(() => resolve(transact.mock.callCount()));
    }),
  ]);
  assert.equal(commitsAtNextCallback, 1);
});
