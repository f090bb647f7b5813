import assert from 'node:assert/strict';
import { test } from 'node:test';
import { wallOriginMs } from '../host/simulated-clock.ts';
import { unnoticedSkewMs } from './time-rule.ts';
import { Timeline } from './timeline.ts';

/** By how much the date of a write may be late, if its host's leaps had these sums at its start, its upload and afterwards. */
function latenessMs(leapsMs: readonly [number, number, number], earliest: { earliestMs?: number }): number {
  const [life, kernel, skew] = [{}, { nowUs: 0 }, { leapMs: 0, wallOffsetMs: 0 }];
  const replica = { status: () => ({ role: 'leader', term: 1 }) };
  const cluster = { members: [{ life, skew, replica, store: { revision: 2, appliedTerm: 1 } }] };
  const timeline = new Timeline({ clockRates: [1], faults: [{ byMs: 1 }] }, { cluster, kernel });
  for (const [at, leapMs] of leapsMs.entries()) {
    kernel.nowUs = at * 1000;
    skew.leapMs = leapMs;
    timeline.observe();
  }
  const marks = [{ index: 1, revision: 2, wallMs: wallOriginMs, ...earliest }];
  timeline.uploadedSegment({ life, atUs: 1000 }, { entries: [{ index: 1, term: 1 }], marks }, 1);
  return timeline.writeDates(2, 2)[0].possible.latestMs - wallOriginMs - unnoticedSkewMs;
}

test('a leap explains a late date only in the older format, and only between the start and the upload', () => {
  assert.equal(latenessMs([0, 10_000, 10_000], {}), 10_000);
  assert.equal(latenessMs([0, 10_000, 10_000], { earliestMs: wallOriginMs }), 0);
  assert.equal(latenessMs([10_000, 10_000, 10_000], {}), 0);
  assert.equal(latenessMs([0, 0, 10_000], {}), 0);
});
