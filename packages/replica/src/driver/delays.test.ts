import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskDelay, LoopDelay } from './delays.ts';

function loopAfter(pausesMs) {
  const loop = new LoopDelay(100);
  let nowMs = 0;
  for (const pauseMs of [0, ...pausesMs]) loop.tick((nowMs += pauseMs));
  return [loop.lastingMs, loop.recentMs];
}

test('a process that is stopped for 400 of every 500 ms delays a request by 160 ms', () => {
  assert.deepEqual(loopAfter(Array(6).fill(500)), [160, 160]);
});

test('one long stall of the event loop does not last', () => {
  assert.deepEqual(loopAfter([...Array(15).fill(100), 2100]), [0, 2000 ** 2 / 2 / 2100]);
});

test('a disk is slow for as long as all of its flushes are, and is forgotten when idle', () => {
  const disk = new DiskDelay(0);
  let nowMs = 0;
  const write = (ms, flushes = true) => {
    disk.began(nowMs);
    disk.ended((nowMs += ms), flushes);
    return [disk.lastingMs(nowMs), disk.recentMs(nowMs)];
  };
  assert.deepEqual(write(3000), [0, 3000]);
  assert.deepEqual(write(800), [0, 800]);
  assert.deepEqual(write(900), [800, 900]);
  assert.deepEqual(write(1, false), [800, 900], 'a write without a flush says nothing');
  assert.deepEqual([disk.lastingMs(nowMs + 6000), disk.recentMs(nowMs + 6000)], [0, 900]);
  assert.equal(disk.recentMs(nowMs + 10_000), 0);
  assert.deepEqual(write(2), [2, 2]);
  disk.tick(nowMs + 300_000);
  assert.equal(disk.longestMs, 3000);
  disk.tick(nowMs + 600_000);
  assert.equal(disk.longestMs, 0);
});
