import assert from 'node:assert/strict';
import test from 'node:test';
import { WatchCreateRequest } from '@quorate/protocol';
import { Caller } from '../../calls/caller.ts';
import { toSettings } from '../../client-options.ts';
import { toPut } from '../../testing/fake-watch.ts';
import { WatchPool } from './watch-pool.ts';
import { Watcher } from './watcher.ts';

test('beyond 64 MiB in all queues, the watchers that fell behind first drop theirs and go back', () => {
  // No watcher is started, so nothing connects.
  const pool = new WatchPool(new Caller(toSettings({ endpoints: 'nowhere.invalid:1' })));
  const request = WatchCreateRequest.create({ startRevision: 5 });
  const seen = { clusterId: 0n, revision: 0 };
  const watchers = Array.from({ length: 30 }, () => new Watcher(pool, request, 0, seen));
  for (const watcher of watchers) watcher.receive([toPut('a@7')], 7, 3 * 2 ** 20);
  assert.deepEqual(
    watchers.map(({ next, queuedBytes }) => [next, queuedBytes > 0]),
    watchers.map((_, index) => (index < 9 ? [5, false] : [8, true])),
  );
});

test('other work can run while very many watchers are closed', async () => {
  const pool = new WatchPool(new Caller(toSettings({ endpoints: 'nowhere.invalid:1' })));
  const request = WatchCreateRequest.create({ startRevision: 5 });
  const watchers = Array.from(
    { length: 2_000 },
    () => new Watcher(pool, request, 0, { clusterId: 0n, revision: 0 }),
  );
  for (const watcher of watchers) watcher.receive([toPut('a@7')], 7, 0);
  for (const watcher of watchers) pool.closeSoon(watcher);
  const isOpen = ({ queuedBytes }: Watcher): boolean => queuedBytes > 0;
  await new Promise(setImmediate);
  assert.ok(watchers.some(isOpen));
  for (let turn = 0; turn < 10; turn += 1) await new Promise(setImmediate);
  assert.ok(!watchers.some(isOpen));
});

test('watchers that may be forgotten queue 4 MiB together, and beyond that keep only their position', async () => {
  const pool = new WatchPool(new Caller(toSettings({ endpoints: '127.0.0.1:1' })));
  const receive = async (isAwaited = false, bytes = 2 * 2 ** 20) => {
    const watcher = new Watcher(pool, WatchCreateRequest.create({}), 0, { clusterId: 0n, revision: 0 });
    watcher.created(4);
    if (isAwaited) await watcher.ready();
    watcher.receive([toPut('a@7')], 7, bytes);
    return watcher;
  };
  const watchers = [await receive(), await receive(), await receive(), await receive(true)];
  assert.deepEqual(
    watchers.map(({ next, queuedBytes }) => [next, queuedBytes > 0]),
    [
      [8, true],
      [8, true],
      [5, false],
      [8, true],
    ],
  );
  assert.equal((await receive(false, 100)).next, 8);
  for (const watcher of watchers) watcher.close();
  assert.equal((await receive()).next, 8);
});
