import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawSchedule, faultKinds, faultText } from './schedule.ts';

const minute = { seed: 7, members: 3, keys: 0, durationMs: 60_000, kinds: faultKinds };

test('only equal seeds draw the same faults', () => {
  assert.deepEqual(drawSchedule(minute), drawSchedule(minute));
  assert.notDeepEqual(drawSchedule(minute), drawSchedule({ ...minute, seed: 8 }));
});

test('faults are in the order of time, and have all requested kinds but no others', () => {
  const long = drawSchedule({ ...minute, keys: 100_000, durationMs: 1_200_000 });
  assert.deepEqual(
    long,
    long.toSorted((one, other) => one.atMs - other.atMs),
  );
  assert.deepEqual([...new Set(long.map(({ kind }) => kind))].toSorted(), [...faultKinds].toSorted());
  const some = drawSchedule({ ...minute, kinds: ['kill', 'pause'] });
  assert.deepEqual([...new Set(some.map(({ kind }) => kind))].toSorted(), ['kill', 'pause']);
  assert.deepEqual(drawSchedule({ ...minute, kinds: [] }), []);
});

test('a cluster of one member has no network faults between members', () => {
  const kinds = new Set(drawSchedule({ ...minute, members: 1 }).map(({ kind }) => kind));
  assert(kinds.has('kill'));
  assert(!kinds.has('partition') && !kinds.has('broken-link') && !kinds.has('one-way'));
});

test('a small store has no faults that need a large one', () => {
  assert.deepEqual(drawSchedule({ ...minute, kinds: ['damage-index', 'kill-source', 'kill-threads'] }), []);
});

test('describes a fault in one line', () => {
  const fault = { atMs: 1_250, kind: 'partition', group: [0, 2], cut: 'lost', forMs: 300 } as const;
  assert.equal(faultText(fault), '1.3 s: partition, group m1+m3, cut lost, forMs 300');
});
