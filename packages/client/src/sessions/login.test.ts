import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import type { QuorateClientOptions } from '../client-options.ts';
import { systemClock } from '../clock.ts';
import { Login, loginsMax } from './login.ts';
import { networkConnector } from '../calls/network-connector.ts';
import { QuorateClient } from '../quorate-client.ts';
import { QuorateError } from '../quorate-error.ts';
import type { FakeCluster } from '../testing/fake-cluster.ts';
import { SharedApi } from '../testing/shared-api.ts';
import type { FakeWatch } from '../testing/fake-watch.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { startClient } from '../testing/start-client.ts';

const ada = { name: 'ada', password: 'secret' };

/** Fake members do not say that no proxy is in between. */
const direct: Partial<QuorateClientOptions> = {
  connect: (endpoint, login) =>
    Object.defineProperties(networkConnector({ endpoints: endpoint.address })(endpoint, login), {
      spreadsCalls: { value: false },
      isReplaceable: { value: false },
    }),
};

async function start(
  context: TestContext,
  user: QuorateClientOptions['user'] | null = ada,
  others: Partial<QuorateClientOptions> = {},
): Promise<{ client: QuorateClient; cluster: FakeCluster; api: SharedApi }> {
  const api = new SharedApi({ hasSessions: true });
  await api.addUser(ada.name, ada.password);
  await api.requireLogins(true);
  const options = { clock: systemClock, timeoutMs: 600_000, ...(user === null ? {} : { user }), ...others };
  return { ...(await startClient(context, options, api)), api };
}

test('all calls share one login', async (context) => {
  const { client, api } = await start(context);
  await Promise.all([client.put('a', '1'), client.get('a'), client.put('b', '1'), client.members()]);
  assert.deepEqual(api.logins, ['ada']);
});

test('calls go on after their token has ended, and take effect once', async (context) => {
  const { client, api } = await start(context);
  await client.put('a', '1');
  api.expireTokens();
  await Promise.all([client.put('a', '2'), client.get('a')]);
  assert.equal((await client.get('a'))?.version, 2);
  assert.deepEqual(api.logins, ['ada', 'ada']);
});

test('a call gives up if members refuse each new token', async (context) => {
  const { client, cluster, api } = await start(context, ada, direct);
  cluster.member(0).always = {
    kind: 'status',
    code: 3,
    details: 'etcdserver: revision of auth store is old',
  };
  await assert.rejects(client.get('a'), { code: 'unauthenticated', outcome: 'none' });
  assert.equal(api.logins.length, 5);
});

test('a call leaves a learner that refuses the tokens of the voters, as with a wrong date', async (context) => {
  const { client, cluster } = await start(context, ada, direct);
  await client.get('a');
  const learner = cluster.member(0);
  learner.faultyMethods = new Set(['Range', 'Authenticate']);
  for (let round = 0; round <= loginsMax; round += 1) {
    learner.faults.push(
      { kind: 'status', code: 16, details: 'etcdserver: invalid auth token' },
      { kind: 'status', code: 9, details: 'etcdserver: rpc not supported for learner' },
    );
  }
  assert.equal(await client.get('a'), null);
});

test('a call that moves between members with different dates logs in at each', async (context) => {
  const { client, cluster } = await start(context, ada, direct);
  await client.get('a');
  const refusal = { kind: 'status', code: 16, details: 'etcdserver: invalid auth token' } as const;
  for (const member of cluster.members) {
    member.faultyMethods = new Set(['Range']);
    member.faults.push(refusal, refusal, { kind: 'status', code: 14, details: 'etcdserver: no leader' });
  }
  assert.equal(await client.get('a'), null);
});

test('a login is retried like any call if only learners have answered', async (context) => {
  const { client, cluster } = await start(context);
  for (const member of cluster.members) {
    member.faultyMethods = new Set(['Authenticate']);
    member.faults.push({ kind: 'status', code: 9, details: 'etcdserver: rpc not supported for learner' });
  }
  assert.equal(await client.get('a'), null);
});

test('a wrong password is reported to each call, and never shown', async (context) => {
  let password = 'guess';
  const { client, api } = await start(context, { name: 'ada', password: async () => password });
  const errors = await Promise.allSettled([client.get('a'), client.put('a', '1')]);
  for (const result of errors) {
    const error: unknown = result.status === 'rejected' ? result.reason : null;
    assert.ok(error instanceof QuorateError && error.code === 'wrong-password');
    const shown = [error.message, error.stack, String(error.cause), JSON.stringify([error, client])];
    assert.ok(shown.every((text) => text?.includes('guess') !== true));
  }
  password = 'secret';
  await client.get('a');
  assert.deepEqual(api.logins, ['ada']);
});

test('a call waits through an outage for its login', async (context) => {
  const { client, cluster, api } = await start(context);
  for (const member of cluster.members) await member.stop();
  await assert.rejects(client.get('a', { timeoutMs: 200 }), { isOutage: true });
  const value = client.get('a');
  for (const member of cluster.members) await member.restart();
  assert.equal(await value, null);
  assert.deepEqual(api.logins, ['ada']);
});

test('while authentication is off, the client goes on without a token', async (context) => {
  const { client, api } = await start(context);
  await api.requireLogins(false);
  await client.put('a', '1');
  assert.deepEqual(api.logins, []);
  await api.requireLogins(true);
  await client.put('a', '2');
  assert.deepEqual(api.logins, ['ada']);
});

test('without a user, the error says that one is needed', async (context) => {
  const { client } = await start(context, null);
  await assert.rejects(client.get('a'), { code: 'unauthenticated', hint: /Give a user/ });
  await assert.rejects(
    async () => {
      for await (const event of client.watch('a')) assert.fail(`there is no ${event.type}`);
    },
    { code: 'unauthenticated' },
  );
});

test('a call stops waiting for a login when it is cancelled', async (context) => {
  const { client } = await start(context, { name: 'ada', password: () => new Promise(() => undefined) });
  const controller = new AbortController();
  const cancelled = assert.rejects(client.get('a', { signal: controller.signal }), { code: 'cancelled' });
  setImmediate(() => controller.abort());
  await cancelled;
  await assert.rejects(client.get('a', { timeoutMs: 5 }), { code: 'deadline-exceeded' });
});

test('a write may have taken effect if the login fails before it can be retried', async (context) => {
  const answers = ['secret'];
  const password = (): string => answers.pop() ?? assert.fail('the vault is closed');
  const { client, cluster } = await start(context, { name: 'ada', password }, { retry: { retriesMax: 1 } });
  await client.put('a', '1');
  cluster.member(0).faults.push({ kind: 'disconnect', when: 'after' });
  cluster.member(1).faults.push({ kind: 'status', code: 16, details: 'etcdserver: invalid auth token' });
  await assert.rejects(client.put('a', '2'), { code: 'unknown-outcome', outcome: 'unknown' });
});

test('a client that was taken for the user of its certificate logs in when that one may not write', async (context) => {
  const { client, cluster, api } = await start(context);
  await api.requireLogins(false);
  await client.put('a', '1');
  await api.requireLogins(true);
  cluster.member(0).faults.push({ kind: 'status', code: 7, details: 'etcdserver: permission denied' });
  await client.put('a', '2');
  assert.deepEqual(api.logins, ['ada']);
});

test('without a majority nobody can log in, but members answer those whose certificates they know', async (context) => {
  const { client, cluster, api } = await start(context);
  const [endpoint = ''] = client.endpoints;
  for (const member of cluster.members) {
    member.faultyMethods = new Set(['Authenticate']);
    member.always = { kind: 'status', code: 14, details: 'etcdserver: no leader' };
  }
  await assert.rejects(client.status(endpoint), { code: 'no-leader' });
  api.certifiedName = 'ada';
  assert.equal((await client.status(endpoint)).memberId, 1n);
  assert.equal((await client.members({ serializable: true })).length, 3);
});

test('a password that is missing is reported', async (context) => {
  const missing = undefined as unknown as string;
  const password = (): string => missing;
  const { client } = await start(context, { name: 'ada', password }, { retry: { retriesMax: 0 } });
  await assert.rejects(client.get('a'), { code: 'no-password', message: /password of ada returned none/ });
  for (const wrong of [missing, '']) {
    const options = { endpoints: 'localhost:1', user: { name: 'ada', password: wrong } };
    assert.throws(() => new QuorateClient(options), {
      code: 'invalid-argument',
      message: /of ada is missing/,
    });
  }
});

test('a function for the password that never answers does not keep others from logging in', async () => {
  const clock = new ManualClock();
  const answers: Promise<string>[] = [Promise.resolve('secret'), new Promise(() => undefined)];
  const login = new Login({ name: 'ada', password: () => answers.pop() ?? '' }, clock, 1_000);
  const authenticate = async (name: string, password: string): Promise<string> => `${name} ${password}`;
  const first = login.renew(authenticate);
  clock.advance(1_000);
  assert.equal((await first)?.code, 'no-password');
  assert.equal(await login.renew(authenticate), null);
  assert.equal(login.token, 'ada secret');
  assert.equal(clock.pending, 0);
});

test('a snapshot that is cancelled does not wait for a login', async (context) => {
  const { client } = await start(context, { name: 'ada', password: () => new Promise(() => undefined) });
  const snapshot = client.snapshot({ signal: AbortSignal.abort() });
  await assert.rejects(snapshot.next(), { code: 'cancelled' });
});

/** Waits until this many watches were opened, and returns the last of them. */
async function watchNumber(count: number, cluster: FakeCluster, before?: FakeWatch): Promise<FakeWatch> {
  for (;;) {
    const open = cluster.members
      .flatMap(({ watches }) => watches)
      .filter(({ requests }) => requests.length > 0);
    const newest = open.find((each) => each !== before && !each.isGone);
    if (open.length === count && newest !== undefined) return newest;
    await new Promise(setImmediate);
  }
}

test('a watch logs in, and comes back after its token has ended', async (context) => {
  const { client, cluster, api } = await start(context);
  const watch = client.watch('a');
  const events = watch[Symbol.asyncIterator]();
  const first = events.next();
  const stream = await watchNumber(1, cluster);
  stream.respond(1, { created: true });
  stream.tell('a@2');
  assert.equal((await first).value?.revision, 2);
  const second = events.next();
  api.expireTokens();
  stream.fail(14, 'quorate: the login with which the stream was opened has ended');
  const successor = await watchNumber(2, cluster, stream);
  assert.equal(successor.created.startRevision, 3);
  successor.tell('a@3');
  assert.equal((await second).value?.revision, 3);
  assert.deepEqual(api.logins, ['ada', 'ada']);
  await watch.close();
});

test('a watch leaves a member that refuses each new token, and fails if all do', async (context) => {
  const { client, cluster } = await start(context, ada, direct);
  const first = client.watch('a')[Symbol.asyncIterator]().next();
  const failed = assert.rejects(first, { code: 'unauthenticated' });
  let stream: FakeWatch | undefined;
  for (let number = 1; number <= (loginsMax + 1) * cluster.members.length; number += 1) {
    stream = await watchNumber(number, cluster, stream);
    stream.fail(16, 'etcdserver: invalid auth token');
  }
  await failed;
  assert(cluster.members.every(({ watches }) => watches.length > 0));
});

test('a watch waits until the program has the password', async (context) => {
  let asked = 0;
  const password = (): string => {
    asked += 1;
    return asked > 1 ? 'secret' : assert.fail('the vault is closed');
  };
  const { client, cluster } = await start(context, { name: 'ada', password });
  const watch = client.watch('a');
  const first = watch[Symbol.asyncIterator]().next();
  (await watchNumber(1, cluster)).tell('a@2');
  assert.equal((await first).value?.revision, 2);
  await watch.close();
});

test('a watch that is not permitted fails after another login, because etcd 3.4 does not say more', async (context) => {
  const { client, cluster, api } = await start(context);
  const failed = assert.rejects(client.watch('a')[Symbol.asyncIterator]().next(), {
    code: 'permission-denied',
  });
  const refusal = { canceled: true, created: true, cancelReason: 'etcdserver: permission denied' };
  const first = await watchNumber(1, cluster);
  first.respond(1, refusal);
  (await watchNumber(2, cluster, first)).respond(1, refusal);
  await failed;
  assert.deepEqual(api.logins, ['ada', 'ada']);
});
