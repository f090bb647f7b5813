import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import cookie from '@fastify/cookie';
import session, { type FastifySessionObject, type FastifySessionOptions } from '@fastify/session';
import type { SessionData } from 'express-session';
import fastify from 'fastify';
import { QuorateSessionStore } from './express-session.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember();
const hourMs = 3_600_000;
let sites = 0;

type Session = FastifySessionObject & { user?: string; cart?: string };
type Work = (session: Session) => unknown;
type Site = {
  /** Makes a request with the cookie of the login. Each goes to the other of two servers, which have a store each. */
  readonly ask: (work: Work) => Promise<void>;
  /** Starts a request that does `work` and waits. The function that it returns ends the request. */
  readonly begin: (work?: Work) => Promise<() => Promise<void>>;
  readonly stored: () => Promise<(SessionData & { user?: string; cart?: string }) | undefined>;
};

async function logIn(context: TestContext, options: Partial<FastifySessionOptions> = {}): Promise<Site> {
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  sites += 1;
  const stores = [0, 1].map(() => new QuorateSessionStore({ client, prefix: `site-${sites}/` }));
  const works: Work[] = [];
  const apps = stores.map((store) =>
    fastify()
      .register(cookie)
      .register(session, {
        store,
        secret: 's'.repeat(32),
        saveUninitialized: false,
        cookie: { maxAge: hourMs, secure: 'auto' },
        ...options,
      })
      .get<{ Params: { index: number } }>('/:index', async (request) => {
        await works[request.params.index](request.session);
        return 'done';
      }),
  );
  const cookies: Record<string, string> = {};
  const ask = async (work: Work): Promise<void> => {
    const index = works.push(work) - 1;
    const answer = await apps[index % 2].inject({ url: `/${index}`, cookies });
    assert.equal(answer.body, 'done');
    cookies['sessionId'] ??= answer.cookies[0].value;
  };
  await ask((own) => (own.user = 'Ada'));
  return {
    ask,
    async begin(work) {
      const [entered, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
      const done = ask(async (own) => {
        await work?.(own);
        entered.resolve();
        await released.promise;
      });
      await entered.promise;
      return async () => (released.resolve(), done);
    },
    stored: async () => Object.values((await promisify(stores[0].all.bind(stores[0]))()) ?? {})[0],
  };
}

const read: Work = (own) => own.user;
const fill: Work = (own) => (own.cart = 'a book');
const endOf = (data: SessionData | undefined): number => new Date(data?.cookie.expires ?? 0).getTime();

for (const rolling of [true, false]) {
  test(`rolling: ${rolling}: a request that only reads keeps another request's change`, async (context) => {
    const { ask, begin, stored } = await logIn(context, { rolling });
    const ends = [await begin(), await begin(async (own) => own.save())];
    await ask(fill);
    context.mock.timers.tick(1_000);
    for (const end of ends) await end();
    assert.equal((await stored())?.cart, 'a book');
  });

  for (const how of ['destroy', 'regenerate'] as const) {
    test(`rolling: ${rolling}: a request that only reads does not undo ${how}`, async (context) => {
      const { ask, begin, stored } = await logIn(context, { rolling });
      const end = await begin();
      await ask(async (own) => own[how]());
      await end();
      assert.equal((await stored())?.user, undefined);
      await ask((own) => assert.equal(own.user, undefined));
    });
  }

  test(`rolling: ${rolling}: an explicit save is not repeated over a later change`, async (context) => {
    const { ask, begin, stored } = await logIn(context, { rolling });
    const end = await begin(async (own) => (fill(own), own.save()));
    await ask((own) => (own.cart += ' and a pen'));
    await end();
    assert.equal((await stored())?.cart, 'a book and a pen');
  });
}

test('a session that is read lasts for its whole maxAge after each request', async (context) => {
  const { ask, stored } = await logIn(context);
  for (const pauseMs of [60_000, hourMs - 1, hourMs - 1]) {
    context.mock.timers.tick(pauseMs);
    await ask((own) => assert.equal(own.user, 'Ada'));
    assert.equal(endOf(await stored()), Date.now() + hourMs);
  }
  context.mock.timers.tick(hourMs);
  await ask((own) => assert.equal(own.user, undefined));
});

test('a session whose cookie has no date is prolonged too', async (context) => {
  const { ask } = await logIn(context, { cookie: { secure: false } });
  for (let day = 0; day < 3; day += 1) {
    context.mock.timers.tick(23 * hourMs);
    await ask((own) => assert.equal(own.user, 'Ada'));
  }
});

test('a slow request does not shorten a session', async (context) => {
  const { ask, begin, stored } = await logIn(context);
  const ends = [await begin(), await begin(fill)];
  context.mock.timers.tick(60_000);
  await ask(read);
  for (const end of ends) await end();
  assert.deepEqual([endOf(await stored()), (await stored())?.cart], [Date.now() + hourMs, 'a book']);
});

const cookieChanges: Record<string, Work> = {
  'a longer maxAge': (own) => (own.cookie.maxAge = 24 * hourMs),
  'a shorter maxAge': (own) => own.options({ maxAge: 600_000 }),
  'an earlier date': (own) => (own.cookie.expires = new Date(Date.now() + 600_000)),
  'an attribute': (own) => own.options({ httpOnly: false }),
};

for (const [name, change] of Object.entries(cookieChanges)) {
  for (const maxAge of [hourMs, undefined]) {
    test(`${name} for a cookie with maxAge ${maxAge} is saved between other requests`, async (context) => {
      const { ask, begin, stored } = await logIn(context, { cookie: { maxAge, secure: 'auto' } });
      let expected: unknown;
      const endChange = await begin((own) => {
        change(own);
        expected = JSON.parse(JSON.stringify(own.cookie));
      });
      const endRead = await begin();
      context.mock.timers.tick(1_000);
      await ask(fill);
      await endChange();
      assert.deepEqual((await stored())?.cookie, expected);
      await endRead();
      assert.equal((await stored())?.cart, 'a book');
      // A reading request extends the date of a cookie that has a maxAge.
      if (name !== 'an earlier date' || maxAge === undefined)
        assert.deepEqual((await stored())?.cookie, expected);
    });
  }
}

test('a change that is made during a save is saved too', async (context) => {
  const { ask, stored } = await logIn(context);
  await ask(async (own) => {
    const saving = own.save();
    fill(own);
    await saving;
  });
  assert.equal((await stored())?.cart, 'a book');
});

test('a prolongation retries after each conflict, and keeps the changes', async (context) => {
  const { begin, stored } = await logIn(context);
  context.mock.timers.tick(60_000);
  const end = await begin();
  const get = client.get.bind(client);
  const carts = ['one', 'two', 'three'];
  context.mock.method(client, 'get', async (key: string) => {
    const entry = (await get(key)) ?? assert.fail();
    const cart = carts.shift();
    if (cart !== undefined)
      await client.put(key, entry.text().replace(/(,"cart":"\w+")?}$/, `,"cart":"${cart}"}`));
    return entry;
  });
  await end();
  assert.deepEqual([(await stored())?.cart, endOf(await stored())], ['three', Date.now() + hourMs]);
});

test('one change survives many concurrent reads on two servers', async (context) => {
  const { ask, stored } = await logIn(context);
  for (let round = 0; round < 10; round += 1) {
    const work =
      (index: number): Work =>
      (own) => {
        context.mock.timers.tick(1);
        own.touch();
        if (index === round * 3) own.cart = String(round);
      };
    await Promise.all(Array.from({ length: 30 }, async (_, index) => ask(work(index))));
    assert.deepEqual([(await stored())?.cart, endOf(await stored())], [String(round), Date.now() + hourMs]);
  }
});

test('a release of Fastify that saves with set also only prolongs an unmodified session', async () => {
  const store = new QuorateSessionStore({ client, prefix: 'older/' });
  const [get, set] = [promisify(store.get.bind(store)), promisify(store.set.bind(store))];
  const sessionOf = (fields: object, isModified: boolean, loaded = {}): SessionData =>
    Object.assign(Object.create({ sessionId: 'a', isModified: () => isModified }), fields, {
      cookie: { originalMaxAge: hourMs, expires: new Date(Date.now() + hourMs), ...loaded },
    });
  const loaded = { originalExpires: new Date() };
  await set('a', sessionOf({}, false));
  assert.notEqual(await get('a'), null);
  await set('a', sessionOf({ cart: 'a book' }, true, loaded));
  await set('a', sessionOf({}, false, loaded));
  assert.partialDeepStrictEqual(await get('a'), { cart: 'a book' });
  await promisify(store.destroy.bind(store))('a');
  await set('a', sessionOf({ cart: 'a book' }, false, loaded));
  assert.equal(await get('a'), null);
});
