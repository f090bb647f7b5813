import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Connection } from './transport/connection.ts';
import { Leadership } from './coordination/election.ts';
import { compare, exists, missing, operation, QuorateClient, QuorateError } from './index.ts';
import { Lease } from './keys/lease.ts';
import { Lock } from './coordination/lock.ts';
import type { Ownership } from './coordination/ownership.ts';
import { ManualClock } from './testing/manual-clock.ts';
import { warningsOf } from './testing/warnings.ts';

const endpoints = 'member.invalid:1';
const range = { prefix: 'a' };
const work = (): void => undefined;
/** A connection that can only be closed. */
const connect = (): Connection => ({ close: work }) as Connection;

/** A client without a network. A call that passes its checks rejects with `client-closed`. */
async function closedClient(): Promise<QuorateClient> {
  const client = new QuorateClient({ endpoints, clock: new ManualClock(), connect });
  await client.close();
  return client;
}

/** Calls as a program without types does. Resolves to the message of a refusal, or to null. */
async function refusalOf(owner: object, name: string, ...values: unknown[]): Promise<string | null> {
  try {
    const result: unknown = Reflect.apply(Reflect.get(owner, name) as () => unknown, owner, values);
    if (name === 'snapshot') await (result as AsyncIterator<unknown>).next();
    else if (result instanceof Promise) await result;
    return null;
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    return error.code === 'invalid-argument' ? error.message : null;
  }
}

/** For each method, the arguments before its options. Null for one that has no options and nothing to wait for, or its own test. */
type Methods = Readonly<Record<string, readonly unknown[] | null>>;

// biome-ignore format: a table
const clientMethods: Methods = {
  get: ['k'], put: ['k', 'v'], set: ['k', 'v'], remove: ['k'], delete: ['k'], deleteRange: [range], range: [range],
  watch: ['k'], rangePage: [range], count: [range], putMany: [[['k', 'v']]], getMany: [['k']], transaction: [],
  compact: [1], members: [], addMember: [[]], removeMember: [1n], updateMember: [1n, []], promoteMember: [1n],
  moveLeader: [endpoints, 1n], status: [endpoints], diagnose: [endpoints], release: [endpoints], alarms: [],
  clients: [], clusterVersion: [], raiseClusterVersion: [], hashKv: [endpoints, 0], revisionTimes: [endpoints], usage: ['k'],
  defragment: [endpoints], clearAlarm: [{}], snapshot: [], grantLease: [], createLease: [], renewLease: [1n], revokeLease: [1n],
  leaseStatus: [1n], leases: [], lock: ['k', work], campaign: ['k', 'v'], leader: ['k'], observe: ['k'],
  namespace: ['a/'], values: ['a/', undefined], live: ['k'], liveMap: ['a/'],
  lead: ['k', work], register: ['k', 'v'], transact: [work],
  putIfMissing: ['k', 'v'], ttl: ['k'], expire: ['k', 1], tryLock: ['k'], versions: ['k'],
  schedule: ['job', '* * * * *', work], health: [endpoints], increment: ['k', 1], close: null,
};

function ownersOf(client: QuorateClient): readonly (readonly [object, Methods])[] {
  const ownership = {} as Ownership;
  const user = { add: ['u'], remove: ['u'], list: [] };
  return [
    [client, clientMethods],
    [
      client.users,
      { ...user, changePassword: ['u', 'p'], grantRole: ['u', 'r'], revokeRole: ['u', 'r'], roles: ['u'] },
    ],
    [
      client.roles,
      { ...user, grantPermission: ['r', 'read', range], revokePermission: ['r', range], permissions: ['r'] },
    ],
    [client.quotas, { set: ['a/', { maxKeys: 1 }], list: [], remove: ['a/'] }],
    [client.authentication, { enable: [], disable: [], status: [] }],
    [
      client.jobs,
      { schedule: ['job', '* * * * *', work], list: [], runs: ['job'], runNow: ['job'], trigger: ['job'] },
    ],
    [client.transaction(), Object.fromEntries(['if', 'then', 'else', 'commit'].map((name) => [name, []]))],
    [client.watch('k'), { batches: [], requestProgress: null, endWithClient: null, close: null }],
    [Object.create(Lease.prototype) as Lease, { revoke: [], abandon: null }],
    [new Lock(ownership), { release: [] }],
    [new Leadership(ownership), { proclaim: ['v'], resign: [] }],
    [
      operation,
      {
        put: ['k', 'v'],
        get: ['k'],
        range: [range],
        delete: ['k'],
        deleteRange: [range],
        transaction: [],
        increment: ['k', 1],
      },
    ],
    [{ compare }, { compare: ['k', 'version', '=', 1] }],
  ];
}

function methodsOf(owner: object): string[] {
  const holder = (owner.constructor === Object ? owner : Object.getPrototypeOf(owner)) as object;
  return Object.entries(Object.getOwnPropertyDescriptors(holder))
    .filter(([name, { value }]) => name !== 'constructor' && typeof value === 'function')
    .map(([name]) => name);
}

test('every method refuses a function or a number in place of its options, and a callback behind them', async () => {
  for (const [owner, methods] of ownersOf(await closedClient())) {
    assert.deepEqual(
      methodsOf(owner).sort(),
      Object.keys(methods).sort(),
      'a new method needs a check and a row',
    );
    for (const [name, before] of Object.entries(methods)) {
      if (before === null) continue;
      for (const rest of [[work], [60], [{}, work]]) {
        assert.match(
          (await refusalOf(owner, name, ...before, ...rest)) ?? 'not refused',
          /would never call|got a number|too many|each argument|not a promise/,
          `${owner.constructor.name}.${name}`,
        );
      }
    }
  }
});

// biome-ignore format: a table
const mistakes: Readonly<Record<string, readonly (readonly [object, string])[]>> = {
  put: [
    [{ ttl: 60 }, 'mean ttlSeconds'], [{ EX: 60 }, 'mean ttlSeconds'], [{ ttlMs: 1 }, 'mean ttlSeconds'],
    [{ prevKv: true }, 'mean previous'], [{ WithPrevKV: true }, 'mean previous'], [{ lease_id: 1n }, 'mean lease'],
    [{ KEEPTTL: true }, 'mean keepLease'], [{ timeout: 1 }, 'mean timeoutMs'], [{ NX: true }, 'transaction'],
    [{ ifRevison: 1 }, 'mean ifRevision'], [{ overwrite: false }, 'putIfMissing'],
  ],
  set: [[{ ttlSeconds: 60 }, 'Use put'], [{ EX: 60 }, 'Use put with ttlSeconds'], [{ lease: 1n }, 'Use put']],
  putMany: [[{ ttlSeconds: 60 }, 'createLease']],
  get: [[{ rev: 1 }, 'mean revision'], [{ serialisable: true }, 'mean serializable'], [{ recurse: true }, '{ prefix }']],
  delete: [[{ prefix: true }, 'deleteRange'], [{ revision: 1 }, 'give ifRevision']],
  deleteRange: [[{ dryRun: true }, 'use count'], [{ limit: 1 }, 'in batches'], [{ hled: 1 }, 'mean held']],
  range: [[{ sort: {} }, 'mean order'], [{ order: 'desc' }, 'one of ascending'], [{ minModRevision: 1 }, 'rangePage']],
  rangePage: [[{ order: 'descending' }, 'mean sort'], [{ sort: { target: 'key' } }, 'mean sort.by']],
  watch: [[{ revision: 1 }, 'mean startRevision'], [{ only: 'put' }, 'one of puts'], [{ prefix: true }, '{ prefix }']],
  grantLease: [[{ TTL: 5 }, 'mean ttlSeconds'], [{ ttlSeconds: 5, ID: 1n }, 'mean id']],
  lock: [[{ ttl: 5 }, 'mean ttlSeconds'], [{ timeout: 5 }, 'by waitMs'], [{ retryCount: 0 }, 'by waitMs']],
  schedule: [[{ timezone: 'CET' }, 'mean timeZone'], [{ tz: 'CET' }, 'mean timeZone'], [{ runOnInit: true }, 'runNow']],
  addMember: [[{ isLearner: true }, 'mean learner']],
};

test("near misses and other libraries' spellings are refused with what was meant", async () => {
  const client = await closedClient();
  for (const [name, cases] of Object.entries(mistakes)) {
    for (const [options, expected] of cases) {
      const refusal = await refusalOf(client, name, ...(clientMethods[name] ?? []), options);
      assert(refusal?.includes(expected), `${name} ${Object.keys(options).join()}: ${refusal}`);
    }
  }
  assert.match((await refusalOf(operation, 'put', 'k', 'v', { ttl: 1 })) ?? '', /mean ttlSeconds/);
  assert.match((await refusalOf(operation, 'transaction', { else: [] })) ?? '', /mean failure/);
  assert.match((await refusalOf(client, 'transaction', { success: [] })) ?? '', /\.then\(/);
  assert.match((await refusalOf(client, 'putMany', [['k', 'v', 60]])) ?? '', /a key and a value/);
  assert.match((await refusalOf(client, 'getMany', 'key')) ?? '', /a list of keys/);
  assert.match(
    (await refusalOf(client, 'get', 'k', { signal: new AbortController() })) ?? '',
    /controller.signal/,
  );
  assert.match((await refusalOf(client, 'lock', 'k', {}, work)) ?? '', /lock\(name, work, options\)/);
  assert.match((await refusalOf(client, 'schedule', 'job', '* * * * *', {})) ?? '', /a function and options/);
  assert.match((await refusalOf(client.roles, 'grantPermission', 'r', 'rw', range)) ?? '', /readwrite/);
  assert.match((await refusalOf({ compare }, 'compare', 'k', 'mod', '=', 1)) ?? '', /modRevision/);
});

test('the options of a client are checked, also those inside others', () => {
  for (const [options, message] of [
    [{ hosts: endpoints }, /mean endpoints/],
    [{}, /no endpoint given/],
    [endpoints, /must be an object with endpoints/],
    [{ endpoints, timeout: 1 }, /mean timeoutMs/],
    [{ endpoints, dialTimeout: 1 }, /mean connectTimeoutMs/],
    [{ endpoints, auth: {} }, /mean user/],
    [{ endpoints, credentials: {} }, /mean tls/],
    [{ endpoints, tls: { servername: 'a' } }, /mean tls.serverName/],
    [{ endpoints, user: { username: 'a', password: 'b' } }, /mean user.name/],
    [{ endpoints, retry: { maxRetries: 1 } }, /mean retry.retriesMax/],
    [{ endpoints, retry: 3 }, /retry must be an object/],
    [{ endpoints, namespace: 'a/' }, /\.namespace\(prefix\)/],
    [{ endpoints, tls: { skipVerification: 'false' } }, /must be true or false/],
    [{ endpoints, keepAlive: {} }, /mean keepalive/],
  ] as const) {
    assert.throws(() => Reflect.construct(QuorateClient, [options]), { code: 'invalid-argument', message });
  }
});

test('a message names the call, what it takes, and the type of what it got', async () => {
  const client = await closedClient();
  const forms = '{ key }, { prefix }, { from } or { from, to }';
  // biome-ignore format: a table
  const cases = [
    [client, 'range', ['users/'], `range() takes ${forms}, got a string`],
    [client, 'count', [['a']], `count() takes ${forms}, got an Array`],
    [client, 'range', [{}], `range() takes ${forms}, got an object with none of these forms`],
    [client, 'range', [{ from: 'a', end: 'b' }], 'the key range given to range() has no option end: did you mean to? The range ends before it.'],
    [client, 'put', ['k', 60], 'a key or value must be a string or a Uint8Array, got a number'],
    [client, 'put', ['k', null], 'a key or value must be a string or a Uint8Array, got null'],
    [client, 'put', ['k', 'v', { ttlSeconds: '60' }], 'ttlSeconds must be an integer from 1 to 2147483647, got the string "60"'],
    [client, 'increment', ['k', '1'], 'by must be a whole number from -(2^53 - 1) to 2^53 - 1, got the string "1"'],
    [client, 'usage', ['', { limit: '5' }], 'limit must be a whole number from 1 to 1000, got the string "5"'],
    [client, 'values', [7], 'the prefix given to values() must be a string, got a number'],
    [client.jobs, 'runs', [7n], 'the name of a job must be a string that is not empty and has no "/", got the bigint 7'],
    [client.transaction(), 'if', [[exists('k')]], 'each argument of if() must be a condition from compare(), exists() or missing(), got an Array'],
    [client.transaction(), 'else', [Promise.resolve()], 'each argument of else() must be an operation, such as operation.put(key, value), got a Promise'],
  ] as const;
  for (const [owner, name, values, message] of cases)
    assert.equal(await refusalOf(owner, name, ...values), message);
});

test('a range is refused if a part of it would be lost', async () => {
  const client = await closedClient();
  for (const [wrong, message] of [
    [{ from: 'a', end: 'b' }, /mean to/],
    [{ key: 'a', prefix: true }, /got an object with more than one of these forms/],
    [{ prefix: 'a', to: 'b' }, /got an object with more than one of these forms/],
    [{ prefix: 'a', previous: true }, /in the options/],
  ] as const) {
    for (const name of ['deleteRange', 'range', 'rangePage', 'count', 'watch']) {
      assert.match((await refusalOf(client, name, wrong)) ?? '', message);
    }
    assert.match((await refusalOf(operation, 'deleteRange', wrong)) ?? '', message);
    assert.match((await refusalOf({ compare }, 'compare', wrong, 'version', '=', 1)) ?? '', message);
  }
  const limited = { prefix: 'a', limit: 1 };
  for (const name of ['range', 'rangePage', 'count', 'watch'])
    assert.match((await refusalOf(client, name, limited)) ?? '', /in the options/);
  for (const owner of [client, operation])
    assert.match((await refusalOf(owner, 'deleteRange', limited)) ?? '', /in batches/);
  assert.match(
    (await refusalOf(client, 'deleteRange', 'a')) ?? '',
    /^deleteRange\(\) takes .*, got a string/,
  );
});

test('what correct programs pass is accepted in silence', async () => {
  const client = await closedClient();
  const call = { timeoutMs: 1, signal: undefined, ttl: undefined };
  const warnings = await warningsOf(async () => {
    assert.equal(await refusalOf(client, 'get', 'k', { ...call, keysOnly: true }), null);
    assert.equal(await refusalOf(client, 'count', range, { ...call, serializable: true }), null);
    assert.equal(await refusalOf(client, 'leader', 'k', { ...call, serializable: true }), null);
    assert.equal(
      await refusalOf(client, 'putMany', [['k', 'v']], { ...call, chunked: true, lease: 1n }),
      null,
    );
    assert.equal(await refusalOf(client, 'getMany', ['k'], { ...call, chunked: true, revision: 1 }), null);
    assert.equal(await refusalOf(client, 'close', 'SIGTERM', 15), null);
    assert.equal(await refusalOf(['a', 'b'], 'map', Reflect.get(operation, 'get')), null);
    assert.deepEqual([Array.from(['a', 'b'], exists).length, ['a', 'b'].map(missing).length], [2, 2]);
    const secure = Reflect.construct(QuorateClient, [{ endpoints, tls: true }]) as QuorateClient;
    assert.deepEqual(secure.endpoints, [`https://${endpoints}`]);
  });
  assert.deepEqual(warnings, []);
});

test('every method refuses an option that it does not have', async () => {
  for (const [owner, methods] of ownersOf(await closedClient())) {
    for (const [name, before] of Object.entries(methods)) {
      if (before === null) continue;
      assert.match(
        (await refusalOf(owner, name, ...before, { colour: false })) ?? 'not refused',
        /has no option colour|each argument/,
        `${owner.constructor.name}.${name}`,
      );
    }
  }
});

test('an option is refused where it has no effect, also if it has one elsewhere in the call', async () => {
  const client = await closedClient();
  const query = { prefix: 'a', limit: 1 };
  const lease = Object.create(Lease.prototype) as Lease;
  // biome-ignore format: a table
  const cases = [
    ['putMany', [[['k', 'v']], { ttlSeconds: 10, lease: 1n }], /createLease/],
    ['rangePage', [query, { limit: 1 }], /next argument/],
    ['range', [query, query], /next argument/],
    ['get', ['k', { ttlSeconds: 5 }], /^get has no option ttlSeconds/],
    ['get', ['k', { countOnly: true }], /Use count/],
    ['watch', ['k', { timeoutMs: 5 }], /end it by a signal/],
    ['lock', ['k', { timeoutMs: 5 }], /by waitMs/],
    ['campaign', ['k', 'v', { timeoutMs: 5 }], /by waitMs/],
    ['lock', ['k', { lease, waitMs: 5, timeoutMs: 5 }], /timeoutMs has no effect with lease/],
    ['lock', ['k', { lease, ttlSeconds: 5 }], /ttlSeconds has no effect with lease/],
    ['tryLock', ['k', { lease, ttlSeconds: 5 }], /ttlSeconds has no effect with lease/],
    ['putMany', [[['k', 'v']], { chunked: 1 }], /must be true or false/],
  ] as const;
  for (const [name, values, message] of cases)
    assert.match((await refusalOf(client, name, ...values)) ?? '', message);
  assert.equal(await refusalOf(client, 'lock', 'k', { waitMs: 5, timeoutMs: 5 }), null);
});

test('a guard that is present must be valid, and a call that lacks the guard refuses it', async () => {
  const client = await closedClient();
  const ofOneKey = ['put', 'set', 'increment', 'expire', 'delete', 'remove'];
  const writes = [...ofOneKey, 'putIfMissing', 'putMany', 'deleteRange', 'transact'];
  const refusal = async (name: string, options: object): Promise<string> =>
    (await refusalOf(client, name, ...(clientMethods[name] ?? []), options)) ?? 'accepted';
  for (const wrong of [undefined, null, false, Number.NaN, '', '12', 12n, -1, {}, operation.get('k')]) {
    for (const name of ofOneKey)
      assert.match(await refusal(name, { ifRevision: wrong }), /ifRevision must be an integer.*\?\? 0/);
    for (const name of writes) assert.match(await refusal(name, { held: wrong }), /held must be the `held`/);
    assert.match((await refusalOf(client.transaction(), 'commit', { held: wrong })) ?? '', /held must be/);
  }
  for (const wrong of [undefined, false, operation.get('k')]) {
    assert.match((await refusalOf(client.transaction(), 'if', wrong)) ?? '', /must be a condition/);
    const nested = await refusalOf(operation, 'transaction', { conditions: [wrong] });
    assert.match(nested ?? '', /must be a condition/);
  }
  assert.match((await refusalOf(client.transaction(), 'then', exists('k'))) ?? '', /must be an operation/);
  assert.match(
    (await refusalOf({ compare }, 'compare', 'k', 'lease', '=', undefined)) ?? '',
    /id of a lease/,
  );
  for (const name of writes) assert.equal(await refusal(name, { held: exists('k') }), 'accepted');
  for (const name of ofOneKey) assert.equal(await refusal(name, { ifRevision: 0 }), 'accepted');
  for (const name of ['putIfMissing', 'putMany', 'deleteRange', 'transact', 'register'])
    assert.match(await refusal(name, { ifRevision: 1 }), /has no option ifRevision/);
  for (const name of ['put', 'increment', 'delete', 'deleteRange']) {
    const before = clientMethods[name] ?? [];
    for (const ifRevision of [1, undefined])
      assert.match((await refusalOf(operation, name, ...before, { ifRevision })) ?? '', /if\(compare/);
    for (const held of [exists('k'), undefined])
      assert.match((await refusalOf(operation, name, ...before, { held })) ?? '', /Give it to commit/);
  }
});

test('deletions and permissions refuse a `to` without a value, and reads do not', async () => {
  const client = await closedClient();
  const refusalsOf = (keys: object): Promise<(string | null)[]> =>
    Promise.all([
      refusalOf(client, 'deleteRange', keys),
      refusalOf(operation, 'deleteRange', keys),
      refusalOf(client.roles, 'grantPermission', 'r', 'read', keys),
      refusalOf(client.roles, 'revokePermission', 'r', keys),
    ]);
  for (const to of [undefined, null])
    for (const refusal of await refusalsOf({ from: 'a', to })) assert.match(refusal ?? '', /leave `to` out/);
  for (const refusal of await refusalsOf({ from: 'a', before: 'b' })) assert.match(refusal ?? '', /mean to/);
  assert.deepEqual(await refusalsOf({ from: 'a' }), [null, null, null, null]);
  assert.equal(await refusalOf(client, 'count', { from: 'a', to: undefined }), null);
});

test('close warns of a callback, and closes', async () => {
  const client = new QuorateClient({ endpoints, connect });
  const warnings = await warningsOf(async () => refusalOf(client, 'close', work));
  assert.match(warnings.join(), /^close would never call/);
  await assert.rejects(client.get('k'), { code: 'client-closed' });
});
