import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Api } from './api.ts';
import { Connection } from './connection.ts';
import { method } from './method.ts';
import { Session } from './session.ts';
import { storeOf } from './testing/login-store.ts';

const put = method('kv/put');

/** Ada is logged in with the token `old`. `tokens` has the token of each request. */
function openPage(context: TestContext, answer: (token: string | null) => Response) {
  const tokens: (string | null)[] = [];
  context.mock.method(globalThis, 'fetch', async (_url: string, { headers }: RequestInit) => {
    const token = new Headers(headers).get('authorization');
    tokens.push(token);
    return answer(token);
  });
  const session = new Session(storeOf(), storeOf());
  session.logIn('ada', 'old');
  return { tokens, session, api: new Api(new Connection(new URL('http://m1/')), session) };
}

const refuseOld = (token: string | null) =>
  token === 'old' ? Response.json({ code: 16 }, { status: 401 }) : Response.json({});

async function untilExpired(session: Session): Promise<void> {
  while (!session.isLoginNeeded) await setImmediate();
}

test('changes wait after a token has expired, and go on for the same user', async (context) => {
  const { api, session, tokens } = openPage(context, refuseOld);
  const first = api.call(put, {});
  await untilExpired(session);
  const second = api.call(put, {});
  session.logIn('ada', 'new');
  await Promise.all([first, second]);
  assert.deepEqual(tokens, ['old', 'new', 'new']);
});

test('when logins are turned off, a waiting read goes on, and a waiting change is dropped', async (context) => {
  const { api, session, tokens } = openPage(context, refuseOld);
  const change = api.call(put, {});
  await untilExpired(session);
  const read = api.call(method('kv/range'), {});
  session.goOnWithoutLogin();
  await Promise.all([read, assert.rejects(change, /the login has ended/)]);
  await api.call(put, {});
  assert.deepEqual(tokens, ['old', null, null]);
});

for (const [event, end] of Object.entries({
  'another user': (session: Session) => session.logIn('root', 'new'),
  'a logout, even if the same user comes back': (session: Session) => {
    session.logOut();
    session.logIn('ada', 'new');
  },
})) {
  test(`a waiting change and all later calls are dropped after ${event}`, async (context) => {
    const { api, session, tokens } = openPage(context, refuseOld);
    const waiting = api.call(put, {});
    await untilExpired(session);
    end(session);
    await assert.rejects(waiting, /the login has ended/);
    await assert.rejects(api.call(put, {}), /the login has ended/);
    assert.deepEqual(tokens, ['old']);
  });
}

test('a logout ends the logins of that user in tabs that hear nothing of it, and no other login', async (context) => {
  const fetched = context.mock.method(globalThis, 'fetch', async () => Response.json({}));
  const [items, sharedItems] = [new Map(), new Map()];
  const open = (copied = new Map()) => new Session(storeOf(new Map(copied)), storeOf(sharedItems));
  const first = new Session(storeOf(items), storeOf(sharedItems));
  first.logIn('ada', 'one');
  const [duplicate, separate, other, discarded] = [open(items), open(), open(), new Map(items)];
  separate.logIn('ada', 'two');
  other.logIn('bob', 'three');
  const call = async (session: Session) =>
    new Api(new Connection(new URL('http://m1/')), session).call(put, {});
  first.logOut();
  assert.deepEqual([...items.keys(), ...sharedItems.keys()], ['quorate-login bob']);
  first.logIn('ada', 'four');
  for (const session of [duplicate, separate]) await assert.rejects(call(session), /the login has ended/);
  assert.equal(fetched.mock.callCount(), 0);
  assert.equal(open(discarded).user, null);
  for (const session of [first, other]) await call(session);
});

test('after a logout, a stream does not yield what it has already received', async (context) => {
  const { api, session } = openPage(context, () => new Response('{"result":1}\n{"result":2}\n'));
  const stream = api.stream(method('watch'), {});
  assert.equal((await stream.next()).value, 1);
  session.logOut();
  await assert.rejects(stream.next(), /the login has ended/);
});

test('only a change that the member may have executed has an unknown outcome', async (context) => {
  let message = 'etcdserver: request timed out, possibly due to previous leader failure';
  const { api } = openPage(context, () => Response.json({ code: 14, message }, { status: 503 }));
  await assert.rejects(api.call(put, {}), { isOutcomeUnknown: true });
  await assert.rejects(api.call(method('kv/range'), {}), { isOutcomeUnknown: false });
  message = 'etcdserver: no leader';
  await assert.rejects(api.call(put, {}), { isOutcomeUnknown: false });
});
