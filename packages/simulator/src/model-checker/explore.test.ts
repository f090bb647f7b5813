import assert from 'node:assert/strict';
import test from 'node:test';
import { boundsPresets, parseBounds } from './bounds.ts';
import { explore, type ExploreReport } from './explore.ts';
import { formatTrail } from './trail.ts';

/** explore.long.test.ts and `npm run model-check` go further. */
const statesMax = 1_000;

function check(bounds: string, limit = statesMax): ExploreReport {
  const report = explore({
    bounds: parseBounds(bounds),
    limits: { statesMax: limit, milliseconds: 1 },
    // Time stands still: how far the search gets must not depend on the machine.
    now: () => 0,
  });
  const { ending } = report;
  assert(
    ending.type !== 'violation',
    ending.type === 'violation' ? `${ending.reason}\n${formatTrail(ending.trail)}` : '',
  );
  return report;
}

test('the search with one leader is complete', () => {
  const report = check('quick', 1_000_000);
  assert.equal(report.ending.type, 'exhausted');
  assert.equal(report.completeDepth, report.depth);
  assert(report.states > 5_000, 'fewer states than an election must have');
});

for (const name of Object.keys(boundsPresets).filter((preset) => preset !== 'quick')) {
  test(`the first ${statesMax} states of "${name}" are safe`, () => {
    const report = check(name);
    assert.deepEqual(report.ending, { type: 'limit', limit: 'statesMax' });
    assert(report.depth > 3);
  });
}

test('the search is complete within other bounds', () => {
  check('replication,replication=vanilla,duplicates=0', 20_000);
  check('elections,duplicates=1', 20_000);
  check('quick,members=1,crashes=2,slowDisk=true', 20_000);
  check('quick,members=5', 5_000);
});

test('a search that reaches a limit names it', () => {
  const bounds = parseBounds('replication');
  const limits = { statesMax: 1_000_000, milliseconds: 2 };
  let now = 0;
  const report = explore({ bounds, limits, now: () => now++ });
  assert.deepEqual(report.ending, { type: 'limit', limit: 'milliseconds' });
  assert(report.completeDepth < report.depth);
});
