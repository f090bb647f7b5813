import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterDateError } from './date-errors.ts';
import { type DateRange, misplacedWrite, type WriteDate } from './time-rule.ts';

const at = (earliestMs: number, latestMs = earliestMs): DateRange => ({ earliestMs, latestMs });

/** The revisions that a restore of a time may give. Each write has its believed dates, and then its possible ones. */
function allowed(dateMs: number, ...dates: (readonly [DateRange, DateRange?])[]): number[] {
  const writes = dates.map(
    ([believed, possible = believed], at): WriteDate => ({ revision: at + 1, believed, possible }),
  );
  return writes
    .map(({ revision }) => revision)
    .filter((revision) => misplacedWrite(writes, dateMs, revision) === undefined);
}

test('with right dates, a restore may lack only the last 200 ms', () => {
  assert.deepEqual(allowed(2100, [at(1000)], [at(2000)], [at(3000)]), [1, 2]);
  assert.deepEqual(allowed(2200, [at(1000)], [at(2000)], [at(3000)]), [2]);
});

test('a date that is ahead may hide a write only if its uploader had no reason for doubt', () => {
  assert.deepEqual(allowed(4000, [at(1000)], [at(2000, 7000)]), [1, 2]);
  assert.deepEqual(allowed(4000, [at(1000)], [at(2000), at(2000, 7000)]), [2]);
});

test('a date that is behind misleads unless an earlier date that is beyond doubt contradicts it', () => {
  assert.deepEqual(allowed(2000, [at(1000)], [at(3000)], [at(0, 4000)]), [1]);
  assert.deepEqual(allowed(2000, [at(1000)], [at(3000), at(-1000, 3000)], [at(0, 4000)]), [1, 3]);
});

test('a write that was only found contradicts an earlier one only if its mark is before the time', () => {
  const lacked = (foundMs: number, revision: number) => {
    const dates = [at(1000), at(1100, 7000), at(1200)];
    const writes = dates.map((date, place) => ({
      revision: place + 1,
      believed: date,
      possible: date,
      foundMs,
    }));
    return misplacedWrite(writes, 2000, revision)?.revision;
  };
  assert.equal(lacked(9000, 1), undefined);
  assert.equal(lacked(1500, 1), 3);
  assert.equal(lacked(9000, 2), 3);
});

test('the cluster has the true date while most voters have it', () => {
  assert.deepEqual(clusterDateError([-5, 0, 0, 0, 9]), { lowMs: 0, highMs: 0 });
  assert.deepEqual(clusterDateError([-5, 0, 9]), { lowMs: -5, highMs: 9 });
  assert.deepEqual(clusterDateError([0, 9]), { lowMs: 0, highMs: 9 });
});
