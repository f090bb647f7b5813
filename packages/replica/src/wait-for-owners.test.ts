import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from './testing/manual-clock.ts';
import { waitForOwners } from './wait-for-owners.ts';

const revoked = { leases: 2, keys: 1, ttlSeconds: 30 };

test('the wait ends when the longest TTL has passed since the restore began, and says why', async () => {
  const clock = new ManualClock();
  const events: string[] = [];
  const onWaiting = (reason) => events.push(String(reason));
  void waitForOwners(revoked, clock.monotonicMs() - 12_000, { clock, onWaiting }).then(() =>
    events.push('over'),
  );
  await clock.advance(17_999);
  assert.match(events.join(), /^waiting 18 s, because the owners .* up to 30 s$/);
  await clock.advance(1);
  assert.equal(events[1], 'over');
});

test('there is no wait without leases, after a long restore, or if the operator forgoes it', async () => {
  const clock = new ManualClock();
  const options = { clock, onWaiting: assert.fail };
  await waitForOwners({ leases: 0, keys: 0, ttlSeconds: 0 }, clock.monotonicMs(), options);
  await waitForOwners(revoked, clock.monotonicMs() - 30_000, options);
  await waitForOwners(revoked, clock.monotonicMs(), { ...options, wait: false });
  assert.equal(clock.pendingTimers, 0);
});

test('a cancelled wait rejects, and leaves no timer', async () => {
  const [clock, controller] = [new ManualClock(), new AbortController()];
  const waiting = waitForOwners(revoked, clock.monotonicMs(), { clock, signal: controller.signal });
  controller.abort(new Error('stop'));
  await assert.rejects(waiting, /stop/);
  assert.equal(clock.pendingTimers, 0);
});
