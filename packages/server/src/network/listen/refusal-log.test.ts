import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { RecordingLogger } from '@quorate/api/testing';
import { ManualClock } from '@quorate/replica/testing';
import { RefusalLog, remoteOf } from './refusal-log.ts';

test('unauthenticated callers cannot fill the log', async () => {
  const [clock, logger] = [new ManualClock(), new RecordingLogger()];
  const refusals = new RefusalLog(clock, logger);
  for (let count = 0; count < 100; count += 1) refusals.add('10.0.0.9:1000', 'it has shown no certificate');
  const line = 'warn: refused a caller from 10.0.0.9:1000: it has shown no certificate';
  assert.deepEqual(logger.lines, new Array(10).fill(line));
  await clock.advance(10_000);
  refusals.add('10.0.0.9:1000', 'it has shown no certificate');
  assert.equal(logger.lines.length, 11);
});

test('a caller without an address is described', () => {
  assert.equal(remoteOf(new Socket()), 'an unknown address');
});
