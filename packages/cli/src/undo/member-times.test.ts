import assert from 'node:assert/strict';
import { test } from 'node:test';
import { earliestTimeOf, type MemberTimes, momentAt, otherReading } from './member-times.ts';

function member(spans: readonly [number, number, number][], behindMs = 0): MemberTimes {
  return {
    clusterId: 1n,
    memberId: 1n,
    nowMs: 9_000,
    receivedMs: 9_000 + behindMs,
    spans: spans.map(([revision, fromMs, untilMs]) => ({ revision, fromMs, untilMs })),
  };
}

const spans: [number, number, number][] = [
  [5, 100, 200],
  [9, 300, 900],
];

test('a moment is never after the time asked for', () => {
  const moments = [99, 100, 250, 299, 300, 5_000].map((atMs) => momentAt([member(spans)], atMs));
  assert.deepEqual(
    moments.map((moment) => moment && [moment.revision, moment.atMs]),
    [null, [5, 100], [5, 200], [5, 200], [9, 300], [9, 900]],
  );
});

test('the member that knows the latest revision decides', () => {
  const [restarted, cutOff] = [member([[12, 950, 999]]), member([[5, 100, 150]])];
  assert.deepEqual(momentAt([restarted, cutOff, member(spans)], 400), { revision: 9, atMs: 400 });
});

test('a clock that is behind does not bring a later revision', () => {
  assert.equal(momentAt([member(spans, 150)], 400)?.revision, 5);
  assert.equal(momentAt([member(spans, -150)], 299)?.revision, 5);
});

test('clocks that disagree give two readings, in either direction', () => {
  assert.deepEqual(otherReading([member(spans, 60_000)], 400), { aheadMs: -60_000, revision: 9 });
  assert.deepEqual(otherReading([member(spans, -60_000)], 150), { aheadMs: 60_000, revision: 9 });
  assert.equal(otherReading([member(spans, -60_000)], 400), null);
  assert.equal(otherReading([member(spans, -150)], 299), null);
});

test('the earliest time of a revision is a whole second at which the revision existed', () => {
  const answers = [member(spans, 800)];
  assert.deepEqual(
    [1, 5, 6, 10].map((revision) => earliestTimeOf(answers, revision)),
    [1_000, 1_000, 2_000, null],
  );
});
