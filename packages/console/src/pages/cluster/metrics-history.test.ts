import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetricsHistory, samplesMax } from './metrics-history.ts';
import { memberOf, reportOf, sampleAt, silentMember, stateOf } from './testing/reports.ts';

const startMs = 1_767_225_600_000;

/** A member with the samples number `first` to `last`, one for every two seconds. */
function member(number: number, first: number, last: number, aheadMs = 0) {
  const samples = Array.from({ length: last - first + 1 }, (_, place) =>
    sampleAt(at(first + place) + aheadMs),
  );
  return memberOf(number, { state: stateOf({ samples }) });
}

function at(sample: number): number {
  return startMs + sample * 2_000;
}

function endsOf(metrics: MetricsHistory, id: string): readonly number[] {
  return (metrics.members.get(id)?.samples ?? []).map(({ endMs }) => (endMs - startMs) / 2_000);
}

test('only new samples are asked for, and put together with the known ones', () => {
  assert.equal(MetricsHistory.empty.samplesWanted(startMs), samplesMax);
  const first = MetricsHistory.empty.with(reportOf(member(1, 1, 5), member(2, 3, 5)), samplesMax, at(5));
  assert.equal(first.samplesWanted(at(6)), 2);
  const second = first.with(reportOf(member(1, 5, 6), member(2, 5, 6)), 2, at(6));
  assert.deepEqual(endsOf(second, '1'), [1, 2, 3, 4, 5, 6]);
  assert.deepEqual(endsOf(second, '2'), [3, 4, 5, 6]);
  assert.equal(second.samplesWanted(at(66)), 61, 'the page was in the background');
});

test('samples of a member that could not be asked for a while are fetched later', () => {
  const first = MetricsHistory.empty.with(reportOf(member(1, 1, 2), member(2, 1, 2)), samplesMax, at(2));
  const away = first.with(reportOf(member(1, 2, 3), silentMember(2)), 2, at(3));
  assert.equal(away.samplesWanted(at(4)), 2);
  const back = away.with(reportOf(member(1, 8, 9), member(2, 8, 9)), 2, at(9));
  assert.equal(back.samplesWanted(at(10)), samplesMax);
  const complete = back.with(reportOf(member(1, 1, 10), member(2, 1, 10)), samplesMax, at(10));
  assert.deepEqual(endsOf(complete, '2'), [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  assert.equal(complete.samplesWanted(at(11)), 2);
});

test('what a member did before its restart stays, and old samples go', () => {
  const first = MetricsHistory.empty.with(reportOf(member(1, 1, 4)), samplesMax, at(4));
  const restarted = first.with(reportOf(member(1, 9, 9)), 2, at(9));
  assert.deepEqual(endsOf(restarted, '1'), [1, 2, 3, 4, 9]);
  const later = restarted.with(reportOf(member(1, 303, 304)), 2, at(304));
  assert.deepEqual(endsOf(later, '1'), [9, 303, 304]);
});

test('a member whose clock is wrong is shown at the right time', () => {
  const metrics = MetricsHistory.empty.with(reportOf(member(1, 1, 4, -3_600_000)), samplesMax, at(4));
  assert.deepEqual(endsOf(metrics, '1'), [1, 2, 3, 4]);
});

test('a member keeps its place, and a new one gets another than that of a member that has just gone', () => {
  const first = MetricsHistory.empty.with(reportOf(memberOf(1), memberOf(2), memberOf(3)), 2, at(1));
  const second = first.with(reportOf(memberOf(2), memberOf(3), memberOf(4)), 2, at(2));
  assert.deepEqual(
    [...second.members].map(([id, { place }]) => [id, place]),
    [
      ['2', 1],
      ['3', 2],
      ['4', 3],
    ],
  );
});

test('the lag is the number of missing entries, and the time since the first of them', () => {
  const leading = (commitIndex: number) => memberOf(1, { state: stateOf({ commitIndex }) });
  const metrics = [100, 200, 300].reduce(
    (before, commitIndex, place) => before.with(reportOf(leading(commitIndex)), 2, at(place)),
    MetricsHistory.empty,
  );
  assert.equal(metrics.lagOf(stateOf({ appliedIndex: 300 })), null);
  assert.equal(
    metrics.lagOf(stateOf({ appliedIndex: 250 })),
    null,
    'it may have answered earlier than the leader',
  );
  assert.deepEqual(metrics.lagOf(stateOf({ appliedIndex: 150 })), { entries: 150, spanMs: 2_000 });
  assert.deepEqual(metrics.lagOf(stateOf({ appliedIndex: 7 })), { entries: 293, spanMs: 4_000 });
});

test('each new term with a leader is a change', () => {
  const samples = [
    sampleAt(at(1)),
    sampleAt(at(2), { term: 8, leader: null }),
    sampleAt(at(3), { term: 9, leader: '2' }),
    sampleAt(at(4), { term: 9, leader: '2' }),
  ];
  const report = reportOf(memberOf(1, { state: stateOf({ samples }) }), memberOf(2));
  const metrics = MetricsHistory.empty.with(report, samplesMax, at(4));
  assert.deepEqual(metrics.leaderChanges(), [{ timeMs: at(3), leader: '2', term: 9 }]);
});
