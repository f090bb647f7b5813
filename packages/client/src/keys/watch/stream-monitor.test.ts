import assert from 'node:assert/strict';
import test from 'node:test';
import { ManualClock } from '../../testing/manual-clock.ts';
import { StreamMonitor } from './stream-monitor.ts';

test('a stream that answers pings is kept until its member lacks a revision that calls have seen', () => {
  const clock = new ManualClock();
  const lastSeen = { clusterId: 1n, revision: 5 };
  const stream = {
    received: 1,
    isIdle: false,
    ping: (): void => void (stream.received += 1),
    isBehind: (revision: number) => revision > 5,
  };
  const monitor = new StreamMonitor(clock, { lastSeen });
  let alarms = 0;
  monitor.start(stream, () => (alarms += 1));
  for (let tick = 0; tick < 40; tick++) clock.advance(250);
  assert.deepEqual([alarms, stream.received], [0, 11]);
  lastSeen.revision = 6;
  for (let tick = 0; tick < 7; tick++) clock.advance(250);
  assert.equal(alarms, 1);
  monitor.stop();
  assert.equal(clock.pending, 0);
});

test('an idle stream gets a fifth of the pings, and its silence is still noticed', () => {
  const clock = new ManualClock();
  const stream = {
    received: 1,
    isIdle: true,
    ping: (): void => void (stream.received += 1),
    isBehind: () => false,
  };
  let alarms = 0;
  new StreamMonitor(clock, { lastSeen: { clusterId: 1n, revision: 5 } }).start(stream, () => (alarms += 1));
  for (let tick = 0; tick < 40; tick++) clock.advance(250);
  assert.deepEqual([alarms, stream.received], [0, 3]);
  stream.ping = () => undefined;
  for (let tick = 0; tick < 23; tick++) clock.advance(250);
  assert.equal(alarms, 1);
});
