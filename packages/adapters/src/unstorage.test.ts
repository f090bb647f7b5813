import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { QuorateClient } from '@quorate/client';
import { FakeMember, type FakeWatch, inTestNamespace } from '@quorate/client/testing';
import { createStorage } from 'unstorage';
import { startMember } from './testing/test-member.ts';
import { quorateDriver } from './unstorage.ts';

const client = await startMember();
let storages = 0;

/** An empty storage of its own for each test. */
function open(options: { readonly ttl?: number } = {}): ReturnType<typeof createStorage> {
  storages += 1;
  return createStorage({ driver: quorateDriver({ client, prefix: `test-${storages}/`, ...options }) });
}

test('keeps values of all kinds', async () => {
  const storage = open();
  await storage.setItem('a:text', 'hello');
  await storage.setItem('a:object', { answer: 42 });
  await storage.setItem('zero', 0);
  await storage.setItemRaw('bytes', Uint8Array.of(0, 255, 7));
  assert.equal(await storage.getItem('a:text'), 'hello');
  assert.deepEqual(await storage.getItem('a:object'), { answer: 42 });
  assert.equal(await storage.getItem('zero'), 0);
  assert.deepEqual(await storage.getItemRaw('bytes'), Uint8Array.of(0, 255, 7));
  assert.equal(await storage.getItem('none'), null);
  assert.equal(await storage.getItemRaw('none'), null);
  await assert.rejects(storage.setItemRaw('bad', { a: 1 }), /bad is neither text nor bytes: use setItem/);
});

test('lists, removes and clears', async () => {
  const storage = open();
  await storage.setItems(['a:1', 'a:2', 'ab:1', 'b'].map((key) => ({ key, value: key })));
  assert.deepEqual(await storage.getKeys('a'), ['a:1', 'a:2']);
  assert.deepEqual(await storage.getKeys('', { maxDepth: 0 }), ['b']);
  assert.deepEqual(await storage.getItems(['b', 'none', 'a:1']), [
    { key: 'b', value: 'b' },
    { key: 'none', value: null },
    { key: 'a:1', value: 'a:1' },
  ]);
  await storage.removeItem('b');
  assert.equal(await storage.hasItem('b'), false);
  const { driver } = storage.getMount();
  await driver.clear?.('a:', {});
  assert.deepEqual(await storage.getKeys(), ['ab:1']);
  await storage.clear();
  assert.deepEqual(await storage.getKeys(), []);
});

test('takes a time to live in seconds', async () => {
  const storage = open({ ttl: 3_600 });
  await storage.setItem('a', 1);
  await storage.setItem('b', 1, { ttl: 7_200 });
  await storage.setItem('c', 1, { ttl: undefined });
  await storage.setItem('d', 1, { ttl: 0 });
  const ttls: (number | undefined)[] = [];
  for await (const { lease } of client.range({ prefix: `test-${storages}/` })) {
    ttls.push(lease === 0n ? undefined : (await client.leaseStatus(lease))?.ttlSeconds);
  }
  const [a = 0, b = 0, c = 0, d] = ttls;
  assert.equal(d, undefined);
  for (const [ttl, wanted] of [
    [a, 3_600],
    [b, 7_200],
    [c, 3_600],
  ] as const) {
    assert.ok(ttl >= wanted && ttl <= wanted * 1.01, `a lease of ${ttl} s for ${wanted} s`);
  }
});

/** Collects events, and lets a test wait for them. */
class Events {
  readonly #all: string[] = [];
  #wake = (): void => undefined;

  readonly add = (event: string, key: string): void => {
    this.#all.push(`${event} ${key}`);
    this.#wake();
  };

  async first(count: number): Promise<readonly string[]> {
    while (this.#all.length < count) await new Promise<void>((resolve) => (this.#wake = resolve));
    return this.#all;
  }
}

test('watches what others change, until it is told to stop', async () => {
  const storage = open();
  const other = createStorage({ driver: quorateDriver({ client, prefix: `test-${storages}/` }) });
  await other.setItem('a', 'before');
  const events = new Events();
  const unwatch = await storage.watch(events.add);
  await other.setItem('a:b', 1);
  await other.removeItem('a:b');
  assert.deepEqual(await events.first(2), ['update a:b', 'remove a:b']);
  await unwatch();
  await storage.watch(events.add);
  await storage.dispose();
  await other.setItem('c', 1);
  assert.equal((await events.first(2)).length, 2);
});

test('goes on watching when a listener throws, which nobody can catch', async (context) => {
  const storage = open();
  const uncaught: string[] = [];
  process.setUncaughtExceptionCaptureCallback((error) => uncaught.push(String(error)));
  context.after(() => process.setUncaughtExceptionCaptureCallback(null));
  const events = new Events();
  await storage.watch((event, key) => {
    events.add(event, key);
    throw new Error(`no ${key}`);
  });
  await storage.setItem('a', 1);
  await storage.setItem('b', 1);
  await events.first(2);
  await setImmediate();
  await storage.dispose();
  assert.deepEqual(uncaught, ['Error: no a', 'Error: no b']);
});

test('goes on watching after a gap, and tells when it cannot', async (context) => {
  const member = await FakeMember.start();
  const remote = inTestNamespace(new QuorateClient({ endpoints: member.endpoint }));
  context.after(async () => {
    await remote.close();
    await member.stop();
  });
  const nextWarning = async (): Promise<string> => {
    const [warning] = (await once(process, 'warning')) as [Error];
    return warning.message;
  };
  const stream = async (place: number): Promise<FakeWatch> => {
    for (;;) {
      const watch = member.watches[place];
      if (watch !== undefined && watch.requests.length > 0) return watch;
      await setImmediate();
    }
  };
  const events = new Events();
  await quorateDriver({ client: remote, prefix: '' }).watch?.(events.add);
  const first = await stream(0);
  first.respond(20, { created: true });
  const missed = nextWarning();
  first.respond(0, { canceled: true, compactRevision: 9 });
  assert.match(await missed, /storage.watch has missed changes: .* it can start at revision 9/);
  const second = await stream(1);
  assert.equal(second.created.startRevision, 9);
  second.respond(20, { created: true });
  second.tell('a@21');
  assert.deepEqual(await events.first(1), ['update a']);
  const restored = nextWarning();
  second.fail(14, 'gone');
  const third = await stream(2);
  third.clusterId = 0xc2n;
  third.respond(5, { created: true });
  assert.match(await restored, /storage.watch has missed changes: the cluster was restored/);
  const fourth = await stream(3);
  assert.equal(fourth.created.startRevision, 0);
  fourth.clusterId = 0xc2n;
  const followed = nextWarning();
  fourth.tell('b@6');
  assert.match(await followed, /the client now uses cluster c2/);
  assert.deepEqual(await events.first(2), ['update a', 'update b']);
  const ended = nextWarning();
  fourth.fail(12, 'unknown service');
  assert.match(await ended, /storage.watch has ended: .*unknown service/);
});
