import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeWrites } from './fenced-writes.ts';

const first = { count: 1, fencingToken: 5, owner: 'a' };

test('accepts owners that write one after the other', () => {
  assert.equal(judgeWrites([first, { ...first, count: 2 }, { count: 3, fencingToken: 9, owner: 'b' }]), null);
});

for (const [second, problem] of [
  [{ count: 2, fencingToken: 4, owner: 'b' }, /an earlier owner has written after a later one/],
  [{ count: 2, fencingToken: 5, owner: 'b' }, /two owners have one fencing token/],
  [{ count: 1, fencingToken: 9, owner: 'b' }, /an owner has not read the latest count/],
] as const) {
  test(`finds that ${problem.source}`, () => assert.match(judgeWrites([first, second]) ?? '', problem));
}
