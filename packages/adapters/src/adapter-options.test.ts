import assert from 'node:assert/strict';
import { registerHooks } from 'node:module';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { KeyValue, QuorateClient, QuorateError } from '@quorate/client';
import { warningsOf } from '@quorate/client/testing';
import Keyv from 'keyv';
import { createStorage } from 'unstorage';
import { abandonCopy, copyQueues, quorateBackend } from './bullmq.ts';
import { QuorateRateLimitStore } from './express-rate-limit.ts';
import { QuorateSessionStore } from './express-session.ts';
import type { AdapterOptions } from './key-space.ts';
import { QuorateKeyv } from './keyv.ts';
import { QuorateThrottlerStorage } from './nestjs-throttler.ts';
import { QuorateRunCoordinator } from './node-cron.ts';
import { traceQuorate } from './opentelemetry.ts';
import { QuoratePubSub } from './pubsub.ts';
import { createAdapter } from './socket-io.ts';
import { startMember } from './testing/test-member.ts';
import { quorateDriver } from './unstorage.ts';

const client = await startMember();

test('each adapter refuses a misspelt option', () => {
  const withClient = (options: object): { client: QuorateClient } => ({ client, ...options });
  assert.throws(() => new QuorateKeyv(withClient({ keyPrefix: 'a' })), /did you mean prefix/);
  assert.throws(() => new QuorateRunCoordinator(withClient({ prefx: 'a' })), /did you mean prefix/);
  assert.throws(() => new QuorateSessionStore(withClient({ ttlMs: 1 })), /mean ttl\? It is in seconds/);
  assert.throws(() => new QuoratePubSub(withClient({ keyPrefix: 'a' })), /did you mean prefix/);
  assert.throws(() => new QuorateThrottlerStorage(withClient({ prefx: 'a' })), /did you mean prefix/);
  assert.throws(() => quorateDriver(withClient({ base: 'a' })), /did you mean prefix/);
});

const makers: ((options: AdapterOptions) => unknown)[] = [
  (options) => new QuorateKeyv(options),
  (options) => new QuorateRateLimitStore(options),
  (options) => new QuorateRunCoordinator(options),
  (options) => new QuorateSessionStore(options),
  (options) => new QuoratePubSub(options),
  (options) => new QuorateThrottlerStorage(options),
  createAdapter,
  quorateBackend,
  quorateDriver,
];

test('each adapter refuses a prefix that ends in a letter or a digit, and shows how to keep its keys', async () => {
  for (const prefix of ['tenant:1', 'cafe\u0301', 1 as never]) {
    const keeping = `{ client: client.namespace(Buffer.from("${prefix}")), prefix: '' }`;
    const isRefusal = ({ code, message }) => code === 'invalid-argument' && message.includes(keeping);
    for (const make of makers) assert.throws(() => make({ client, prefix }), isRefusal);
    await assert.rejects(copyQueues({ client, prefix, from: [] }), isRefusal);
    await assert.rejects(abandonCopy({ client, prefix, queues: ['mail'] }), isRefusal);
  }
});

test('an adapter with an empty prefix in a namespace of bytes has the keys of that prefix', async () => {
  const hourMs = 3_600_000;
  const uses: ((options: AdapterOptions, keep: () => Promise<void>) => Promise<unknown>)[] = [
    async (options, keep) => {
      const cache = new Keyv({ store: new QuorateKeyv(options), namespace: 'users', throwOnErrors: true });
      await cache.set('ada', 1);
      await keep();
      await cache.clear();
    },
    async (options, keep) => {
      const storage = createStorage({ driver: quorateDriver(options) });
      await storage.setItem('theme', 'blue');
      assert.deepEqual(await storage.getKeys(), ['theme']);
      await keep();
      await quorateDriver(options).clear('', {});
    },
    async (options, keep) => {
      const store = new QuorateSessionStore(options);
      await promisify(store.set.bind(store))('id', { cookie: { originalMaxAge: hourMs } });
      assert.equal(await promisify(store.length.bind(store))(), 1);
      await keep();
      await promisify(store.clear.bind(store))();
    },
    async (options, keep) => {
      const store = new QuorateRateLimitStore(options);
      store.init({ windowMs: 2e12 });
      await store.increment('ada');
      await keep();
      await store.resetAll();
    },
    (options) => new QuorateRunCoordinator(options).shouldRun('due', hourMs),
    (options) => new QuoratePubSub(options).publish('news', 'hi'),
    (options) => new QuorateThrottlerStorage(options).increment('ada', hourMs, 1, 0, 'default'),
  ];
  await client.putMany(['a', 'z'].map((key) => [key, 'outside']));
  for (const [index, use] of uses.entries()) {
    const keysOf = async (start: string, options: AdapterOptions): Promise<string[]> => {
      const keys: string[] = [];
      const keep = async (): Promise<void> => {
        for await (const entry of client.range({ prefix: start }))
          keys.push(entry.keyText().slice(start.length));
      };
      await use(options, keep);
      await keep();
      return keys;
    };
    const [closed, open] = [`closed${index}/`, `open${index}`];
    const expected = await keysOf(closed, { client, prefix: closed });
    assert.equal(expected.length, 1);
    assert.deepEqual(
      await keysOf(open, { client: client.namespace(Buffer.from(open)), prefix: '' }),
      expected,
    );
  }
  assert.deepEqual(
    (await client.getMany(['a', 'z'])).map((entry) => entry?.text()),
    ['outside', 'outside'],
  );
});

test('each adapter refuses an option that it does not have, unless that has no value', async () => {
  const [given, unset] = [
    { client, dryRun: true },
    { client, dryRun: undefined },
  ];
  const refusal = { code: 'invalid-argument', message: /has no option dryRun/ };
  for (const make of makers) {
    assert.throws(() => make(given), refusal);
    make(unset);
  }
  await assert.rejects(copyQueues({ ...given, from: [] }), refusal);
  await assert.rejects(abandonCopy({ ...given, queues: ['mail'] }), refusal);
  assert.throws(() => Reflect.apply(traceQuorate, null, [{ dryRun: true }]), refusal);
  const pubsub = new QuoratePubSub({ client }) as { publish(...values: unknown[]): Promise<void> };
  await assert.rejects(pubsub.publish('orders', 'one', { dryRun: true }), refusal);
});

test('a driver refuses the ttl of an unset variable, which would keep items for ever', () => {
  for (const ttl of [Number.NaN, ''])
    assert.throws(() => quorateDriver({ client, ttl: ttl as number }), /ttl must be a positive number/);
  for (const ttl of [0, '0', null, undefined]) quorateDriver({ client, ttl: ttl as number });
});

test('a number may be the text of a variable, and other text fails at the start', async () => {
  const limits = new QuorateRateLimitStore({ client, prefix: 'limits/' });
  limits.init({ windowMs: '900000' as never });
  assert.equal((await limits.increment('ada')).totalHits, 1);
  await new QuorateKeyv({ client, prefix: 'text/' }).set('key', 'value', '3600000' as never);
  const { items } = await client.rangePage({ prefix: 'text/' });
  assert((await client.leaseStatus(items[0].lease))!.ttlSeconds >= 3_600);
  const options = { client, ttl: '1h' as never };
  assert.throws(() => quorateDriver(options), /ttl must be a positive number of seconds/);
});

test('a session store refuses an unusable ttl', () => {
  for (const ttl of [0, -1, Number.NaN, Infinity, '', '1h'])
    assert.throws(() => new QuorateSessionStore({ client, ttl: ttl as number }), /^RangeError: ttl must be/);
});

test('what comes through a framework is never refused', async () => {
  const warnings = await warningsOf(async () => {
    const mount = { client, driver: 'quorate' };
    const storage = createStorage({ driver: quorateDriver(mount) });
    for (const value of ['1', '2']) await storage.setItem('key', value, { expirationTtl: 60 });
    await storage.setItem('key', 'three', { ttl: 60 });
    assert.equal(await storage.getItem('key'), 'three');
  });
  assert.deepEqual(warnings, ['setItem has no option expirationTtl: did you mean ttl? It is in seconds.']);
});

/** Loads a module again with all that it imports from the sources, as if the packages were installed twice. */
async function importCopy(specifier: string): Promise<unknown> {
  const hooks = registerHooks({
    resolve(name, context, resolve) {
      const found = resolve(name, context);
      return found.url.endsWith('.ts') ? { ...found, url: `${found.url}?copy` } : found;
    },
  });
  try {
    return await import(specifier);
  } finally {
    hooks.deregister();
  }
}

test('the values of one copy of the client work in another', async () => {
  const copy = (await importCopy('@quorate/client')) as typeof import('@quorate/client');
  const adapter = (await importCopy('./keyv.ts')) as typeof import('./keyv.ts');
  assert.notEqual(copy.QuorateClient, QuorateClient);
  assert.notEqual(copy.KeyValue, KeyValue);
  await using watch = client.watch('copied', { startRevision: 1 });
  const { succeeded } = await client
    .transaction()
    .if(copy.missing('copied'))
    .then(copy.operation.put('copied', 'yes'))
    .commit();
  assert(succeeded && client instanceof copy.QuorateClient && watch instanceof copy.Watch);
  const { value: event } = await watch[Symbol.asyncIterator]().next();
  assert(event instanceof copy.WatchEvent && event.entry instanceof copy.KeyValue);
  assert(!(event.entry instanceof copy.WatchEvent));
  await assert.rejects(client.get(''), copy.QuorateError);
  assert.throws(() => copy.operation.get('a', { revision: -1 }), QuorateError);
  const store = new adapter.QuorateKeyv({ client });
  await store.set('key', 'value', 60_000);
  assert.equal(await store.get('key'), 'value');
});
