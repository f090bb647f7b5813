import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@quorate/replica/testing';
import { type Examination, FailingChecks } from './failing-checks.ts';

const well: Examination = { disk: { problem: '', flushUs: [1, 2, 900_000] }, peers: [], concerns: [] };
const concern = (check: string, isFailure: boolean) => ({ check, isFailure, text: '', advice: '' });
const failing = (checks: FailingChecks) =>
  [...checks.read()].flatMap(([check, fails]) => (fails ? check : []));

test('every concern that is a failure counts, and so does what an examination measures', () => {
  const checks = new FailingChecks(new ManualClock(), () => [concern('new', true), concern('log', false)]);
  checks.note({ ...well, peers: [{ clockOffsetUs: 10_000_000, roundTripUs: 2 }] });
  assert.deepEqual(failing(checks), ['new']);
  checks.note({
    disk: { problem: 'read-only', flushUs: [100_000] },
    peers: [{ clockOffsetUs: -10_000_000, roundTripUs: 0 }],
    concerns: [concern('backup', true)],
  });
  assert.deepEqual(failing(checks), ['backup', 'clock', 'disk', 'flush', 'new']);
});

test('only a member that is monitored examines itself, and more often while a check fails', async () => {
  const clock = new ManualClock();
  const checks = new FailingChecks(clock, () => []);
  let found = well;
  let count = 0;
  checks.start(async () => {
    count += 1;
    checks.note(found);
  });
  const examinationsIn = async (minutes: number): Promise<number> => {
    count = 0;
    for (let scrape = 0; scrape < 4 * minutes; scrape += 1) {
      checks.read();
      await clock.advance(15_000);
    }
    return count;
  };
  await clock.advance(3_600_000);
  assert.equal(count, 0);
  assert.equal(await examinationsIn(10), 2);
  found = { ...well, concerns: [concern('backup', true)] };
  assert.equal(await examinationsIn(4), 4);
  found = well;
  assert.equal(await examinationsIn(2), 1);
  assert.deepEqual(failing(checks), []);
  await checks.stop();
  assert.equal(await examinationsIn(10), 0);
});
