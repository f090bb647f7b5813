import assert from 'node:assert/strict';
import { test } from 'node:test';
import { haveRivalMajorities } from './rival-majorities.ts';

const initial = [1n, 2n, 3n, 4n, 5n];

/** The volume of a member that has seen the removal of these members. */
function volume(memberId: bigint, ...removed: bigint[]) {
  const voters = initial.filter((id) => !removed.includes(id));
  return { memberId, electorates: [voters], removedIds: new Set(removed) };
}

test('two removed members and one that was set back are a majority beside that of the new voters', () => {
  const [earlier, later] = [volume(1n), volume(3n, 2n, 5n)];
  const mounted = [earlier, volume(2n), later, volume(4n, 2n, 5n), volume(5n)];
  assert.equal(haveRivalMajorities(earlier, later, mounted), true);
  assert.equal(haveRivalMajorities(later, earlier, mounted), true);
  assert.equal(haveRivalMajorities(earlier, volume(2n), mounted), false, 'both are on one side');
});

test('there are no rival majorities if either side lacks its majority', () => {
  const [earlier, later] = [volume(2n), volume(3n, 2n, 5n)];
  const areRivals = (...others) => haveRivalMajorities(earlier, later, [earlier, later, ...others]);
  assert.equal(areRivals(volume(1n, 2n, 5n), volume(4n, 2n, 5n), volume(5n)), false, 'none was set back');
  assert.equal(areRivals(volume(1n), volume(4n, 2n, 5n)), false, 'one removed member stays away');
  assert.equal(areRivals(volume(1n), volume(4n), volume(5n)), false, 'most new voters were set back');
});

test('old copies that are a majority without a removed member have no excuse', () => {
  const earlier = volume(1n);
  const copies = [earlier, volume(2n), volume(3n)];
  const same = volume(4n);
  assert.equal(haveRivalMajorities(earlier, same, [...copies, same, volume(5n)]), false);
  const grown = (id: bigint) => ({ ...volume(id, 5n), electorates: [[4n, 6n, 7n]] });
  assert.equal(haveRivalMajorities(earlier, grown(4n), [...copies, grown(4n), grown(6n)]), false);
});
