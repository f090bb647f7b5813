import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { QuorateClient } from '@quorate/client';
import { FakeMember, inTestNamespace } from '@quorate/client/testing';
import session, { type Session, type SessionData } from 'express-session';
import { QuorateSessionStore } from './express-session.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember();
const hourMs = 60 * 60 * 1000;
let stores = 0;

type Visit = SessionData & { visits?: number };

function cookieFor(maxAge: number): { readonly originalMaxAge: number; readonly expires: Date } {
  return { originalMaxAge: maxAge, expires: new Date(Date.now() + maxAge) };
}

/** An empty store, whose methods return promises. */
function open(): {
  readonly store: QuorateSessionStore;
  readonly prefix: string;
  readonly get: (sid: string) => Promise<Visit | null | undefined>;
  readonly set: (sid: string, data: object) => Promise<void>;
  readonly touch: (sid: string, data: object) => Promise<void>;
  /** The revision at which the session was last written. */
  readonly revision: (sid: string) => Promise<number | undefined>;
} {
  stores += 1;
  const prefix = `store-${stores}/`;
  const store = new QuorateSessionStore({ client, prefix });
  return {
    store,
    prefix,
    get: promisify(store.get.bind(store)),
    set: promisify(store.set.bind(store)) as (sid: string, data: object) => Promise<void>,
    touch: promisify(store.touch.bind(store)) as (sid: string, data: object) => Promise<void>,
    revision: async (sid) => (await client.get(prefix + sid))?.modRevision,
  };
}

test('keeps, lists and destroys sessions', async () => {
  const { store, get, set } = open();
  const data = { cookie: { originalMaxAge: null }, name: 'Ada' };
  await set('1', data);
  await set('2', { cookie: cookieFor(hourMs) });
  assert.deepEqual(await get('1'), data);
  assert.equal(await get('none'), null);
  assert.equal(await promisify(store.length.bind(store))(), 2);
  const all = await promisify(store.all.bind(store))();
  assert.deepEqual(Object.keys(all ?? {}), ['1', '2']);
  await promisify(store.destroy.bind(store))('1');
  assert.equal(await get('1'), null);
  await promisify(store.clear.bind(store))();
  assert.equal(await promisify(store.length.bind(store))(), 0);
});

test('a session lasts as long as its cookie, and vanishes from the cluster', async () => {
  const { get, set, prefix } = open();
  await set('1', { cookie: cookieFor(hourMs) });
  const lease = await client.leaseStatus((await client.get(`${prefix}1`))?.lease ?? 0n);
  assert.ok(lease !== null && lease.ttlSeconds >= 3_600 && lease.ttlSeconds <= 3_600 * 1.14);
  await set('1', { cookie: cookieFor(0) });
  assert.equal(await get('1'), null);
});

test('a session is over at its end, although its lease lasts some seconds', async (context) => {
  const { store, get, set, prefix } = open();
  const all = promisify(store.all.bind(store));
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  await set('1', { cookie: cookieFor(100) });
  assert.deepEqual(Object.keys((await all()) ?? {}), ['1']);
  context.mock.timers.tick(120);
  assert.equal(await get('1'), null);
  assert.deepEqual(await all(), {});
  assert.notEqual(await client.get(`${prefix}1`), null);
});

test('a session that is read all the time is written once in a while', async (context) => {
  const { get, set, touch, revision } = open();
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  await set('1', { cookie: cookieFor(hourMs) });
  const first = await revision('1');
  for (let minute = 0; minute < 7; minute += 1) {
    context.mock.timers.tick(60_000);
    await touch('1', (await get('1')) ?? {});
  }
  assert.equal(await revision('1'), first);
  context.mock.timers.tick(60_000);
  await touch('1', (await get('1')) ?? {});
  assert.notEqual(await revision('1'), first);
});

test('a request prolongs its session after another one has written it', async (context) => {
  const { get, set, touch, prefix } = open();
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  await set('1', { cookie: cookieFor(hourMs) });
  const slow = (await get('1')) ?? {};
  await set('1', { cookie: cookieFor(hourMs), visits: 2 });
  const before = (await client.get(`${prefix}1`))?.lease;
  context.mock.timers.tick(hourMs / 2);
  await touch('1', Object.assign(slow, { cookie: cookieFor(hourMs) }));
  assert.notEqual((await client.get(`${prefix}1`))?.lease, before);
  assert.equal((await get('1'))?.visits, 2);
});

test('keeps a session whose cookie lasts as long as the browser runs', async () => {
  const { get, set, touch } = open();
  for (const expires of [false, null]) {
    await set('1', { cookie: { originalMaxAge: expires, expires }, visits: 1 });
    await touch('1', { cookie: { originalMaxAge: expires, expires } });
    assert.equal((await get('1'))?.visits, 1);
  }
});

test('touching a session undoes nothing that another request did', async (context) => {
  const { store, get, set, touch } = open();
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  await set('1', { cookie: cookieFor(hourMs), visits: 1 });
  const slow = (await get('1')) ?? ({} as Visit);
  context.mock.timers.tick(hourMs / 2);
  Object.assign(slow, { cookie: cookieFor(hourMs) });
  await set('1', { cookie: cookieFor(hourMs), visits: 2 });
  await touch('1', slow);
  assert.equal((await get('1'))?.visits, 2);
  await promisify(store.destroy.bind(store))('1');
  await touch('1', slow);
  assert.equal(await get('1'), null);
});

test('a session that has ended stays so, whatever a slower request saves', async () => {
  const { store, get, set, touch } = open();
  const [destroy, clear] = [promisify(store.destroy.bind(store)), promisify(store.clear.bind(store))];
  for (const end of [async () => destroy('1'), clear]) {
    const saved = { cookie: cookieFor(hourMs), visits: 1 };
    await set('1', saved);
    const loaded = await promisify(store.load.bind(store))('1');
    const listed = (await promisify(store.all.bind(store))())?.['1'];
    const slow = [saved, await get('1'), loaded, listed].map((data) => data ?? assert.fail());
    await end();
    for (const visits of [undefined, 5]) {
      // The second time, a new session has the same id.
      if (visits !== undefined) await set('1', { cookie: cookieFor(hourMs), visits });
      for (const data of slow) {
        await touch('1', Object.assign(data, { cookie: cookieFor(2 * hourMs) }));
        await set('1', data);
        assert.equal((await get('1'))?.visits, visits);
      }
    }
  }
});

test('saves a session that another request has written, also under another id', async () => {
  const { get, set } = open();
  await set('1', { cookie: cookieFor(hourMs) });
  const [slow, quick] = [(await get('1')) ?? assert.fail(), { cookie: cookieFor(hourMs), visits: 1 }];
  await set('1', quick);
  for (const [visits, data] of [slow, quick].entries()) {
    for (const sid of ['1', '2']) {
      await set(sid, Object.assign(data, { visits }));
      assert.equal((await get(sid))?.visits, visits);
    }
  }
});

test('returns what was stored, and an old date in it does not end the session', async (context) => {
  const { store, get, set } = open();
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  const data = { cookie: cookieFor(hourMs), visits: 1 };
  await set('1', data);
  context.mock.timers.tick(hourMs + 1);
  const read = (await get('1')) ?? assert.fail();
  assert.deepEqual(read, JSON.parse(JSON.stringify(data)));
  assert.equal((await promisify(store.load.bind(store))('1'))?.cookie.maxAge, hourMs);
  await set('1', read);
  assert.deepEqual(await get('1'), read);
});

test('touching a session stores a changed cookie, but not over that of a later request', async () => {
  const { get, set, touch } = open();
  await set('1', { cookie: cookieFor(hourMs) });
  const slow = (await get('1')) ?? assert.fail();
  await touch('1', { cookie: { ...cookieFor(hourMs), secure: true } });
  await touch('1', Object.assign(slow, { cookie: cookieFor(hourMs / 2) }));
  assert.equal((await get('1'))?.cookie.secure, true);
});

test('follows a cookie whose life has become longer or shorter', async () => {
  const { get, set, touch, prefix } = open();
  await set('1', { cookie: cookieFor(hourMs), name: 'Ada' });
  for (const maxAge of [hourMs * 1.05, 24 * hourMs, hourMs / 60]) {
    await touch('1', { ...(await get('1')), cookie: cookieFor(maxAge) });
    assert.equal((await get('1'))?.cookie.originalMaxAge, maxAge);
    const lease = await client.leaseStatus((await client.get(`${prefix}1`))?.lease ?? 0n);
    assert.equal(Math.round(((lease?.ttlSeconds ?? 0) * 1_000) / maxAge), 1);
  }
  assert.equal(((await get('1')) as { name?: string }).name, 'Ada');
});

type Handler = (request: IncomingMessage & { session: Session & Visit }, response: ServerResponse) => void;

/** A server with express-session, as a program has it. */
async function serve(store: session.Store, handler: Handler, resave = false): Promise<string> {
  const use = session({
    store,
    secret: 'test',
    resave,
    saveUninitialized: false,
    cookie: { maxAge: hourMs },
  });
  const server: Server = createServer((request, response) => {
    use(request as never, response as never, () => handler(request as never, response));
  });
  server.listen(0, '127.0.0.1');
  after(() => server.close());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('the later of two concurrent saves wins, even if it equals the stored session', async () => {
  const { store, get, set } = open();
  const compareAndSet = promisify(store.compareAndSet.bind(store));
  const dataOf = (visits: number) =>
    ({ cookie: cookieFor(hourMs), visits, __fastifySessionMetadata: { generation: 'one' } }) as Visit;
  await set('a', dataOf(0));
  await Promise.all([1, 0].map(async (visits) => compareAndSet('a', 'one', dataOf(visits))));
  assert.equal((await get('a'))?.visits, 0);
});

test('concurrent saves of one session share a write, and those of an old generation fail', async () => {
  const { store, prefix, get, set } = open();
  const compareAndSet = promisify(store.compareAndSet.bind(store));
  const dataOf = (generation: string, visits: number) =>
    ({ cookie: cookieFor(hourMs), visits, __fastifySessionMetadata: { generation } }) as Visit;
  await set('a', dataOf('old', 0));
  await Promise.all([
    ...Array.from({ length: 150 }, async (_, n) => compareAndSet('a', 'old', dataOf('old', n))),
    compareAndSet('a', 'old', dataOf('new', 150)),
    compareAndSet('a', 'new', dataOf('new', 151)),
    assert.rejects(compareAndSet('a', 'old', dataOf('old', 152)), { code: 'ENOENT' }),
    assert.rejects(compareAndSet('missing', 'old', dataOf('old', 0)), { code: 'ENOENT' }),
  ]);
  assert.equal((await get('a'))?.visits, 151);
  assert.equal((await client.get(`${prefix}a`))?.version, 2);
});

test('two servers share the sessions of express-session, and requests that only read write nothing', async () => {
  const { store, prefix, revision } = open();
  const other = new QuorateSessionStore({ client, prefix });
  const writing: Handler = (request, response) => {
    request.session.visits = (request.session.visits ?? 0) + 1;
    response.end(String(request.session.visits));
  };
  const first = await serve(store, writing);
  const second = await serve(other, (request, response) => response.end(String(request.session.visits)));
  const answer = await fetch(first);
  const cookie = answer.headers.get('set-cookie')?.split(';')[0] ?? '';
  assert.equal(await answer.text(), '1');
  const [sid = ''] = decodeURIComponent(cookie).split('s:')[1]?.split('.') ?? [];
  const written = await revision(sid);
  assert.ok(written !== undefined);
  for (let round = 0; round < 3; round += 1) {
    assert.equal(await (await fetch(second, { headers: { cookie } })).text(), '1');
  }
  assert.equal(await revision(sid), written);
  assert.equal(await (await fetch(first, { headers: { cookie } })).text(), '2');
});

for (const resave of [false, true]) {
  test(`with resave: ${resave}, a request that only reads undoes neither a change nor a logout`, async () => {
    let [entered, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const handler: Handler = ({ url, session: own }, response) => {
      const end = (): void => void response.end(String(own.visits));
      if (url === '/visit') own.visits = (own.visits ?? 0) + 1;
      if (url === '/destroy') return void own.destroy(end);
      if (url === '/regenerate') return void own.regenerate(end);
      if (!url?.startsWith('/slow')) return end();
      entered.resolve();
      void released.promise.then(() => (url === '/slow/save' ? own.save(end) : end()));
    };
    const url = await serve(open().store, handler, resave);
    for (const slowPath of ['/slow', '/slow/save']) {
      for (const [path, expected] of [
        ['/visit', '2'],
        ['/destroy', 'undefined'],
        ['/regenerate', 'undefined'],
      ] as const) {
        [entered, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
        const login = await fetch(`${url}/visit`);
        await login.text();
        const cookie = login.headers.get('set-cookie')?.split(';')[0] ?? '';
        const ask = async (each: string): Promise<string> =>
          (await fetch(url + each, { headers: { cookie } })).text();
        const slow = ask(slowPath);
        await entered.promise;
        await ask(path);
        released.resolve();
        assert.deepEqual([await slow, await ask('/')], ['1', expected]);
      }
    }
  });
}

test('a loaded session saves a change, its reversal, and a change of only its cookie', async () => {
  const { store, get, set } = open();
  await set('1', { cookie: cookieFor(hourMs), visits: 1 });
  const loaded: Visit = (await promisify(store.load.bind(store))('1')) ?? assert.fail();
  for (const visits of [2, 1]) {
    await set('1', Object.assign(loaded, { visits }));
    assert.equal((await get('1'))?.visits, visits);
  }
  loaded.cookie.maxAge = 24 * hourMs;
  await set('1', loaded);
  assert.equal(Math.round(((await get('1'))?.cookie.originalMaxAge ?? 0) / hourMs), 24);
});

test('a request that only reads its session makes one call to the cluster', async (context) => {
  const member = await FakeMember.start();
  const remote = inTestNamespace(new QuorateClient({ endpoints: member.endpoint }));
  context.after(async () => {
    await remote.close();
    await member.stop();
  });
  const url = await serve(new QuorateSessionStore({ client: remote }), (request, response) => {
    request.session.visits = 1;
    response.end();
  });
  const cookie = (await fetch(url)).headers.get('set-cookie')?.split(';')[0] ?? '';
  const before = member.calls.length;
  for (let round = 0; round < 3; round += 1) await fetch(url, { headers: { cookie } });
  assert.deepEqual(member.calls.slice(before), ['Range', 'Range', 'Range']);
});
