import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@quorate/replica/testing';
import { RecordingLogger } from '../testing/recording-logger.ts';
import { ConnectFailures } from './connect-failures.ts';

function member() {
  const [clock, logger] = [new ManualClock(), new RecordingLogger()];
  const failures = new ConnectFailures(clock, logger);
  const fail = (remoteAddress, reason = 'wrong', kind = 'login') =>
    failures.add({ remoteAddress }, kind, reason);
  return { clock, logger, failures, fail };
}

test('failures are listed for ten minutes by address and reason, and logged once a minute for an address', async () => {
  const { clock, logger, failures, fail } = member();
  for (let second = 0; second < 90; second += 1) {
    fail('10.0.0.9');
    if (second === 30) fail('10.0.0.9', 'other\n');
    await clock.advance(1_000);
  }
  assert.deepEqual(failures.list(), [
    { host: '10.0.0.9', reason: 'wrong', times: 90, lastAgoMs: 1_000 },
    { host: '10.0.0.9', reason: String.raw`other\n`, times: 1, lastAgoMs: 60_000 },
  ]);
  const line = 'warn: a client at 10.0.0.9 could not connect: wrong';
  assert.deepEqual(logger.lines, [line, line]);
  await clock.advance(630_000);
  assert.deepEqual([failures.list(), failures.totals.get('login')], [[], 91]);
});

test('a flood from many addresses fills neither the table nor the log, and hides no host that keeps failing', () => {
  const { logger, failures, fail } = member();
  for (let time = 0; time < 3; time += 1) fail('10.0.0.1');
  for (let number = 0; number < 10_000; number += 1) fail(`10.1.${number >> 8}.${number & 255}`);
  for (let time = 0; time < 2; time += 1) fail('10.0.0.2');
  const listed = failures.list();
  assert.ok(listed.length <= 250);
  assert.deepEqual(
    listed.slice(0, 2).map(({ host }) => host),
    ['10.0.0.1', '10.0.0.2'],
  );
  assert.equal(logger.lines.length, 30);
});

test('interrupted handshakes count only if a host interrupts more than it completes', () => {
  const { logger, failures, fail } = member();
  for (let command = 0; command < 10; command += 1) {
    for (let time = 0; time < 2; time += 1) fail('10.0.0.1', 'broke off', 'interrupted');
    for (let time = 0; time < 5; time += 1) failures.noteHandshake({ remoteAddress: '10.0.0.1' });
  }
  assert.deepEqual([failures.list(), logger.lines, failures.totals.get('interrupted')], [[], [], 0]);
  // A health check from the same host does not hide a program that is cut off.
  for (let time = 1; time <= 20; time += 1) {
    fail('10.0.0.1', 'broke off', 'interrupted');
    if (time % 2 === 0) failures.noteHandshake({ remoteAddress: '10.0.0.1' });
  }
  assert.equal(failures.list()[0].times, 17);
});
