import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePorts } from '@quorate/bench';
import { QuorateClient, systemClock } from '@quorate/client';
import { OperationMethod } from '@quorate/protocol';
import type { EmbeddedMember } from './embedded-member.ts';
import { LocalConnection } from './local-client.ts';
import type { OpenMemberOptions } from './member-options.ts';
import { openMember } from './open-member.ts';

const patient = { timeoutMs: 120_000 };
/** The first gets of these keys go alone, and the others in batches. */
const keys = Array.from({ length: 200 }, (_, index) => `key/${index}`);

async function setUp(context: TestContext) {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-embedded-'));
  const [a, b] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  const opened: EmbeddedMember[] = [];
  context.after(async () => {
    await Promise.all(opened.map(async (member) => member.close()));
    await rm(directory, { recursive: true });
  });
  const open = async (name: string, options: Partial<OpenMemberOptions> = {}): Promise<EmbeddedMember> => {
    const member = await openMember({ dataDir: join(directory, name), name, engine: 'memory', ...options });
    opened.push(member);
    return member;
  };
  const { mock } = context.mock.method(LocalConnection.prototype, 'unary');
  const countBatches = (): number =>
    mock.calls.filter((call) => call.arguments[0].operation === OperationMethod.GET_MANY).length;
  return { members: { a, b }, open, countBatches };
}

function fill(client: QuorateClient, suffix = ''): Promise<unknown> {
  return Promise.all(keys.map((key) => client.put(key, key + suffix, patient)));
}

/** The text of each value, or the code of its error. */
function getAll(client: QuorateClient, names = keys, options: object = patient): Promise<unknown[]> {
  return Promise.all(
    names.map((key) =>
      client.get(key, options).then(
        (entry) => entry?.text() ?? null,
        ({ code }: unknown) => code,
      ),
    ),
  );
}

/** Checks that gets in batches fail like the first one, which goes alone. */
async function commonFailure(client: QuorateClient, options: object) {
  const errors = await Promise.all(
    keys.map((key) => client.get(key, options).then(assert.fail, (error: unknown) => error)),
  );
  const failures = errors.map(({ code, outcome, isOutage, hint }) => ({ code, outcome, isOutage, hint }));
  for (const failure of failures) assert.deepEqual(failure, failures[0]);
  assert.deepEqual(
    errors.map(({ key }) => key),
    keys,
  );
  return errors.at(-1);
}

test('many gets travel in batches and see earlier writes, and a few go alone', async (context) => {
  const { open, countBatches } = await setUp(context);
  const { client } = await open('a');
  for (const suffix of ['-old', '-new']) {
    await fill(client, suffix);
    assert.deepEqual(await getAll(client, [...keys, 'none']), [...keys.map((key) => key + suffix), null]);
    await getAll(client, keys.slice(0, 10));
  }
  assert.equal(countBatches(), 4);
});

test('gets do not see a write that is made after them', async (context) => {
  const { client } = await (await setUp(context)).open('a');
  await fill(client);
  const [values] = await Promise.all([getAll(client), client.deleteRange({ prefix: 'key/' }, patient)]);
  assert.deepEqual(values, keys);
});

test('each get of a batch has its own bytes, whose slice copies', async (context) => {
  const { client } = await (await setUp(context)).open('a');
  await client.put('key', 'value', patient);
  for (const entry of await Promise.all(keys.map(() => client.get('key', patient)))) {
    entry.value.slice().fill(0);
    assert.deepEqual([entry.key, entry.value], [Buffer.from('key'), Buffer.from('value')]);
    entry.key.fill(0);
    entry.value.fill(0);
  }
  assert.deepEqual(await getAll(client, ['key']), ['value']);
});

test('each get of a batch needs its own right, also after that is revoked', async (context) => {
  const { open, countBatches } = await setUp(context);
  const password = 'a password';
  const member = await open('a', {
    user: { name: 'app', password },
    listenClientUrls: ['http://127.0.0.1:0'],
  });
  const { client } = member;
  await fill(client);
  await client.roles.add('app', patient);
  await client.roles.grantPermission('app', 'read', { prefix: 'key/' }, patient);
  for (const name of ['root', 'app']) {
    await client.users.add(name, { ...patient, password });
    await client.users.grantRole(name, name, patient);
  }
  assert.deepEqual(await getAll(client), keys);
  await client.authentication.enable(patient);
  // The first round has no token yet.
  for (let round = 0; round < 2; round += 1)
    assert.deepEqual(await getAll(client, keys.with(100, 'secret')), keys.with(100, 'permission-denied'));
  await using root = new QuorateClient({ endpoints: member.clientUrls, user: { name: 'root', password } });
  await root.users.revokeRole('app', 'app', patient);
  const before = countBatches();
  assert.equal((await commonFailure(client, patient)).code, 'permission-denied');
  assert.ok(countBatches() > before);
});

test("the member's limit for a request holds for each get, and not for a batch", async (context) => {
  const { client } = await (await setUp(context)).open('a', {
    settings: { 'max-request-bytes': 4096, 'max-txn-ops': 2 },
  });
  const long = keys.map((key) => key.padEnd(1000, '.'));
  await client.put(long[100], 'value', patient);
  assert.deepEqual(
    await getAll(client, long.with(150, '')),
    keys
      .map(() => null)
      .with(100, 'value')
      .with(150, 'key-not-provided'),
  );
});

test('values that do not fit into the answer of a batch arrive too', async (context) => {
  const { client } = await (await setUp(context)).open('a');
  const value = 'x'.repeat(100_000);
  await client.put('key', value, patient);
  assert.deepEqual(
    new Set(
      await getAll(
        client,
        keys.map(() => 'key'),
      ),
    ),
    new Set([value]),
  );
});

test('each get of a batch is traced once, and needs no global timer', async (context) => {
  const { client } = await (await setUp(context)).open('a');
  await fill(client);
  const ended = context.mock.fn();
  subscribe('tracing:quorate:call:asyncEnd', ended);
  context.after(() => unsubscribe('tracing:quorate:call:asyncEnd', ended));
  const fakes = ['setTimeout', 'setImmediate', 'setInterval', 'queueMicrotask'].map((name) =>
    context.mock.method(globalThis, name, () => undefined),
  );
  const values = await getAll(client);
  for (const { mock } of fakes) mock.restore();
  assert.deepEqual(values, keys);
  assert.equal(ended.mock.callCount(), keys.length);
});

test('gets wait for a member to start, and each keeps its time limit and its signal', async (context) => {
  const { open, members } = await setUp(context);
  const { client } = await open('a', { members });
  const waiting = getAll(client);
  const controller = new AbortController();
  const cancelled = commonFailure(client, { ...patient, signal: controller.signal });
  assert.equal((await commonFailure(client, { timeoutMs: 500 })).isOutage, true);
  controller.abort();
  assert.equal((await cancelled).code, 'cancelled');
  await open('b', { members });
  assert.deepEqual(new Set(await waiting), new Set([null]));
});

test('at a member that has restarted without a majority, gets go alone and fail alike', async (context) => {
  const { open, members, countBatches } = await setUp(context);
  const both = await Promise.all([open('a', { members }), open('b', { members })]);
  await both[0].client.put('key', 'value', patient);
  await Promise.all(both.map((member) => member.close()));
  const { client } = await open('a', { members });
  assert.equal((await commonFailure(client, { timeoutMs: 500 })).isOutage, true);
  assert.equal(countBatches(), 0);
});

test('the gets of a batch say why the member has stopped', async (context) => {
  const { open, members } = await setUp(context);
  const [a, b] = await Promise.all([open('a', { members }), open('b', { members })]);
  await fill(b.client);
  assert.deepEqual(await getAll(b.client), keys);
  await a.client.removeMember((await b.client.status('this-process:1', patient)).memberId, patient);
  await b.failed;
  assert.match((await commonFailure(b.client, patient)).message, /^member b has stopped: .*removed/);
});

test("without a majority, closing a candidacy ends the gets of the leader's function and no others", async (context) => {
  const { open, members } = await setUp(context);
  const [a, b] = await Promise.all([open('a', { members }), open('b', { members })]);
  await Promise.all([a.ready, b.ready]);
  const leading = Promise.withResolvers<AbortSignal>();
  let own: unknown[] = [];
  const work = async ({ signal }) => {
    leading.resolve(signal);
    await once(signal, 'abort');
    own = await getAll(a.client);
  };
  const candidacy = await a.client.lead('job', work, { ttlSeconds: 3600, onError: () => undefined });
  // These gets are made in the same iteration as those of the function.
  const others = once(await leading.promise, 'abort').then(() => getAll(a.client));
  await b.close();
  const hasty = { timeoutMs: 5 };
  while ((await getAll(a.client, ['key'], hasty))[0] !== 'no-leader');
  // The member notices the end of so short a time late, and its answer still counts. The client's clock stands still until the
  // gets are sent, and then stops within the grace period, so that a stall of this process cannot use that period up.
  let stopMs = systemClock.nowMs();
  const clock = context.mock.method(systemClock, 'nowMs', () => Math.min(performance.now(), stopMs));
  const failure = commonFailure(a.client, hasty);
  await Promise.resolve();
  stopMs += 50;
  assert.equal((await failure).code, 'no-leader');
  clock.mock.restore();
  await candidacy.close();
  assert.deepEqual(new Set(own), new Set(['cancelled']));
  const last = getAll(a.client);
  await a.close();
  assert.deepEqual(new Set([...(await others), ...(await last)]), new Set(['client-closed']));
});

test('gets that are made just before the member is closed all end alike', async (context) => {
  for (const hasWritten of [false, true]) {
    const member = await (await setUp(context)).open('a');
    await member.ready;
    if (hasWritten) await member.client.put('other', '', patient);
    const [results] = await Promise.all([getAll(member.client), member.close()]);
    assert.deepEqual(new Set(results), new Set([results[0]]));
  }
});

test('a loop of calls that need no I/O lets the event loop run', async (context) => {
  const { open } = await setUp(context);
  const member = await open('a');
  const { client } = member;
  const { revision } = await client.put('key', '', patient);
  const lease = await client.createLease({ ttlSeconds: 3_600, ...patient });
  const local = { serializable: true, ...patient };
  const calls = {
    get: () => client.get('key', local),
    getMany: () => client.getMany(['key', 'other'], local),
    together: () => getAll(client, keys.slice(0, 20), local),
    range: () => Array.fromAsync(client.range({ prefix: 'k' }, local)),
    count: () => client.count({ prefix: 'k' }, local),
    refused: () => assert.rejects(client.get('key', { ...local, revision: revision + 1_000 })),
    renewLease: () => client.renewLease(lease.id, patient),
    metrics: () => member.metrics(),
  };
  for (const [name, call] of Object.entries(calls)) {
    const timer = { hasRun: false };
    setTimeout(() => (timer.hasRun = true), 5);
    for (let count = 0; !timer.hasRun; count += 1) {
      assert.ok(count < 50_000, `no timer runs beside ${name}`);
      await call();
    }
  }
});

test('a loop that computes between its gets lets the event loop run within three of them', async (context) => {
  const { client } = await (await setUp(context)).open('a');
  let hasRun = false;
  await client.put('key', '', patient);
  setImmediate(() => (hasRun = true));
  for (let count = 0; count < 3; count += 1) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
    await client.get('key', { serializable: true, ...patient });
  }
  assert.ok(hasRun);
});
