import assert from 'node:assert/strict';
import { test } from 'node:test';
import { areOfOtherTimelines, wouldSplice } from './history-claim.ts';

const committed = (id, index = 3) => ({ id, index, isCommitted: true, durableCommit: index });
const proposed = (id, index = 3) => ({ id, index, isCommitted: false, durableCommit: index - 1 });
const none = (durableCommit) => ({ id: 0n, index: 0, isCommitted: false, durableCommit });

test('two members are of other timelines only if no run of Raft explains their claims', () => {
  for (const [one, other, expected] of [
    [committed(1n), committed(1n), false],
    [committed(1n), committed(2n), true],
    [committed(1n), proposed(2n), false],
    [proposed(1n), proposed(2n), false],
    [committed(1n), proposed(2n, 4), true],
    [committed(1n, 500), none(499), false],
    [committed(1n, 500), none(500), true],
    [none(7), none(900), false],
  ]) {
    assert.equal(areOfOtherTimelines(one, other), expected);
    assert.equal(areOfOtherTimelines(other, one), expected);
  }
});

test('an append splices if it agrees with the log at or after an id that the two do not share', () => {
  const termAt = (index) => [0, 1, 2, 2][index] ?? null;
  const append = (previousIndex, previousTerm, ...terms) => ({
    ...{ type: 'append-request', previousIndex, previousTerm },
    entries: terms.map((term, offset) => ({ term, index: previousIndex + 1 + offset })),
  });
  assert(wouldSplice(append(3, 2), committed(1n), proposed(2n), termAt));
  assert(wouldSplice(append(2, 2, 2), committed(1n), none(2), termAt));
  assert(wouldSplice(append(3, 2), none(2), proposed(2n), termAt));
  assert(!wouldSplice(append(3, 2), committed(1n), proposed(1n), termAt));
  assert(
    !wouldSplice(append(2, 2, 3, 3), committed(1n, 4), proposed(2n), termAt),
    'a later leader replaces the id',
  );
});
