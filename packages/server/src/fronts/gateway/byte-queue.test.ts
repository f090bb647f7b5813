import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { ByteQueue } from './byte-queue.ts';

/**
 * Adds a queue's bytes in pieces, and counts those that are copied to another place for it. Only a new buffer
 * makes that necessary.
 */
function bytesMoved(queue: ByteQueue, pieces: readonly Buffer[]): number {
  let moved = 0;
  for (const piece of pieces) {
    const { roomBytes, bytes } = queue;
    queue.add(piece);
    if (queue.roomBytes !== roomBytes) moved += bytes.length;
  }
  return moved;
}

test('bytes stay in order in chunks of any size, and few are copied again', () => {
  const property = fc.property(fc.array(fc.uint8Array({ maxLength: 5_000 })), (arrays) => {
    const pieces = arrays.map((array) => Buffer.from(array));
    const whole = Buffer.concat(pieces);
    const queue = new ByteQueue();
    assert.ok(bytesMoved(queue, pieces) <= whole.length);
    assert.deepEqual(queue.bytes, whole);
  });
  fc.assert(property);
});

test('single bytes need no more memory than large chunks', () => {
  const queue = new ByteQueue();
  queue.add(Buffer.alloc(300_000));
  const moved = bytesMoved(queue, Array(10_000).fill(Buffer.from('A')) as Buffer[]);
  assert.equal(moved, 0);
  assert.ok(queue.roomBytes <= 600_000);
});

test('removed bytes make room for new ones', () => {
  const queue = new ByteQueue();
  queue.add(Buffer.alloc(1_000));
  const { roomBytes } = queue;
  for (let round = 0; round < 1_000; round += 1) {
    queue.drop(900);
    queue.add(Buffer.alloc(900, round));
  }
  assert.equal(queue.roomBytes, roomBytes);
  assert.deepEqual(queue.bytes.subarray(100), Buffer.alloc(900, 999));
  queue.drop(1_000);
  assert.equal(queue.roomBytes, 0);
});
