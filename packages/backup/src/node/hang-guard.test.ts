import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { SteppedClock } from '../testing/loopback.ts';
import { HangGuard } from './hang-guard.ts';

test('a folder that hangs fails its callers, takes two threads, and works again when it returns', async () => {
  const clock = new SteppedClock();
  const guard = new HangGuard('file:///b', clock);
  const mount = Promise.withResolvers<void>();
  const counts = { calls: 0, closed: 0 };
  const call = async (): Promise<void> =>
    guard.step(async () => {
      counts.calls++;
      await mount.promise;
    });
  async function* read(): AsyncGenerator<void, void> {
    try {
      yield await call();
    } finally {
      counts.closed++;
    }
  }
  const controller = new AbortController();
  const failures = [
    assert.rejects(guard.iterate(read(), undefined).next(), /does not answer/),
    ...[1, 2, 3].map(async () => assert.rejects(guard.run(call, controller.signal), /stop/)),
  ];
  controller.abort(new Error('stop'));
  clock.advance(30_000);
  await Promise.all(failures);
  await assert.rejects(guard.run(call, undefined), { code: 'unavailable' });
  assert.deepEqual(counts, { calls: 2, closed: 0 });
  mount.resolve();
  await turn();
  await guard.run(call, undefined);
  assert.deepEqual(counts, { calls: 5, closed: 1 });
  assert.equal(clock.timers.size, 0);
});
