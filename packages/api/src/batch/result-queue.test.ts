import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FairPool } from '../calls/fair-pool.ts';
import { Reservation } from '../calls/reservation.ts';
import { ResultQueue } from './result-queue.ts';

const mib = 1024 * 1024;

test('results take memory until they are sent or dropped, and a failure always finds room', async () => {
  const memory = new FairPool({ size: 6 * mib, connectionParts: 2 });
  const results = new ResultQueue(new Reservation(memory, {}));
  const add = (bytes: number): boolean =>
    results.add({ id: 0, response: new Uint8Array(bytes), failure: undefined });
  assert.deepEqual([add(mib), add(mib), add(mib), add(0)], [true, true, false, true]);
  assert.equal(memory.taken, 2 * mib);
  await results.next();
  assert.equal(memory.taken, mib);
  results.abandon();
  assert.equal(memory.taken, 0);
});
