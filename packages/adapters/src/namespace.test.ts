/** The member refuses every key outside the namespace, so a call fails if any of its requests lacks the prefix. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { rateLimit } from 'express-rate-limit';
import Keyv from 'keyv';
import { Server } from 'socket.io';
import { createStorage } from 'unstorage';
import { QuorateRateLimitStore } from './express-rate-limit.ts';
import { QuorateSessionStore } from './express-session.ts';
import { QuorateKeyv } from './keyv.ts';
import { QuorateThrottlerStorage } from './nestjs-throttler.ts';
import { QuorateRunCoordinator } from './node-cron.ts';
import { QuoratePubSub } from './pubsub.ts';
import { createAdapter } from './socket-io.ts';
import { startMember } from './testing/test-member.ts';
import { quorateDriver } from './unstorage.ts';

const client = await startMember('tenants/grün/');
const hour = { ttlSeconds: 3_600 };
const hourMs = 3_600_000;

test('keys, transactions and live values need no right outside the namespace', async () => {
  await client.putMany([['k/a', '1']]);
  await client.transact(async (tx) => tx.put('k/b', (await tx.get('k/a'))?.text() ?? ''));
  await Promise.all([1, 2, 3].map(() => client.values<number>('k/').update('b', (value = 0) => value + 1)));
  await using live = await client.liveMap('k/');
  assert.equal(live.current.size, 2);
  assert.deepEqual(
    (await client.getMany(['k/a', 'k/b'])).map((entry) => entry?.text()),
    ['1', '4'],
  );
  assert.equal((await client.deleteRange({ prefix: 'k/' })).deleted, 2);
});

test('locks, elections, registrations and jobs need none', async () => {
  const first = await client.lock('door', hour);
  assert.equal(await client.tryLock('door', hour), null);
  const second = client.lock('door', () => 'entered', hour);
  await first.release();
  assert.equal(await second, 'entered');

  await using _leadership = await client.campaign('chief', 'ada', hour);
  assert.equal((await client.leader('chief'))?.entry.text(), 'ada');
  await using _registration = await client.register('services/a', 'here', hour);
  assert.equal((await client.get('services/a'))?.text(), 'here');

  const ran = Promise.withResolvers<void>();
  await using _job = await client.schedule('job', '0 0 1 1 *', () => ran.resolve(), { onError: ran.reject });
  await client.jobs.runNow('job');
  await ran.promise;
  assert.equal((await client.jobs.runs('job')).length, 1);
});

test('Keyv and unstorage need none', async () => {
  const cache = new Keyv({ store: new QuorateKeyv({ client }) });
  await cache.set('ada', 1, hourMs);
  assert.equal(await cache.get('ada'), 1);
  await cache.clear();
  assert.equal(await cache.has('ada'), false);

  const storage = createStorage({ driver: quorateDriver({ client }) });
  const changed = Promise.withResolvers<string>();
  await storage.watch((_event, key) => changed.resolve(key));
  await storage.setItem('theme', 'blue', { ttl: 3_600 });
  assert.deepEqual([await changed.promise, await storage.getKeys()], ['theme', ['theme']]);
  await storage.dispose();
});

test('sessions, rate limits and node-cron need none', async () => {
  const sessions = new QuorateSessionStore({ client });
  await promisify(sessions.set.bind(sessions))('id', { cookie: { originalMaxAge: hourMs }, visits: 1 });
  assert.equal((await promisify(sessions.get.bind(sessions))('id'))?.visits, 1);

  const store = new QuorateRateLimitStore({ client });
  rateLimit({ windowMs: hourMs, store });
  assert.equal((await store.increment('ada')).totalHits, 1);

  const coordinator = new QuorateRunCoordinator({ client });
  assert.equal(await coordinator.shouldRun('due', hourMs), true);
  assert.equal(await coordinator.shouldRun('due', hourMs), false);
});

test("publish and subscribe, and NestJS's throttler need none", async () => {
  const pubsub = new QuoratePubSub({ client });
  const heard = Promise.withResolvers<string>();
  await pubsub.subscribe('news', heard.resolve);
  await pubsub.publish('news', 'hi');
  assert.equal(await heard.promise, 'hi');
  await pubsub.close();

  const storage = new QuorateThrottlerStorage({ client });
  assert.equal((await storage.increment('ada', hourMs, 1, 0, 'default')).totalHits, 1);
});

test('Socket.IO needs none', async (context) => {
  const [one, other] = [1, 2].map(() => new Server({ adapter: createAdapter({ client }) }));
  context.after(() => Promise.all([one, other].map(async (server) => server.sockets.adapter.close())));
  const heard = once(other.sockets, 'hi');
  one.serverSideEmit('hi', 'there');
  assert.deepEqual(await heard, ['there']);
});
