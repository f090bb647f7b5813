import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { test } from 'node:test';
import { AccessControl, declarations, methodDescriptions, StreamContext } from '@quorate/api';
import { SoloMember } from '@quorate/api/testing';
import {
  type Author,
  AuthUserAddRequest,
  clusterService,
  electionService,
  fastWritesService,
  kvService,
  LeaseKeepAliveRequest,
  leaseService,
  LeaseTimeToLiveRequest,
  maintenanceService,
  OperationBatch,
  OperationMethod,
  operationsService,
  PutManyRequest,
  PutRequest,
  RangeRequest,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
  watchService,
} from '@quorate/protocol';
import { ReplicaError } from '@quorate/replica';
import { ManualClock } from '@quorate/replica/testing';
import { GuardedMember, type Login } from '../testing/guarded-member.ts';
import type { TestFrontend } from '../testing/test-frontend.ts';
import { until } from '../testing/until.ts';

/** The reason that etcd gives when it ends a watcher. */
const forbidden = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';

const accessRules = new Map(declarations.map(({ rpc, access }) => [rpc.path, access]));

const bytes = (text: string): Uint8Array => Buffer.from(text);
const put = (key: string, fields: Partial<PutRequest> = {}): PutRequest =>
  PutRequest.create({ key: bytes(key), ...fields });
const get = (key: string): RangeRequest => RangeRequest.create({ key: bytes(key) });

test('every method refuses those who may not call it', async () => {
  await using member = await GuardedMember.open();
  const { client } = member.frontend;
  const statusOf = async (path: string, login?: Login): Promise<string> => {
    const { requestStream = false, responseStream = false } =
      methodDescriptions.find((each) => each.path === path) ?? {};
    if (!requestStream && !responseStream) {
      return client.callRaw(path, new Uint8Array(), { ...login, timeoutMs: 60_000 }).then(
        () => 'answered',
        (error: unknown) => String(error).replace('Error: ', ''),
      );
    }
    const stream = client.openStream(path, login);
    return new Promise((resolve) => {
      stream.once('status', ({ details }) => resolve(details));
      stream.once('data', () => {
        resolve('answered');
        stream.cancel();
      });
      stream.end(Buffer.alloc(0));
    });
  };
  for (const [path, rule] of accessRules) {
    const anonymous = await statusOf(path);
    if (rule.needs === 'nothing') assert.doesNotMatch(anonymous, /user name is empty/, path);
    else assert.match(anonymous, /^(3 INVALID_ARGUMENT: )?etcdserver: user name is empty$/, path);
    if (rule.needs === 'root') assert.match(await statusOf(path, member.ada), /permission denied$/, path);
  }
});

test('a write of a stream is refused only by those who have caught up', async () => {
  await using member = await GuardedMember.open();
  const { client, member: solo } = member.frontend;
  const writes = ['ada/1', 'ada/2', 'secret'].map((key, id) => ({
    id,
    method: OperationMethod.PUT,
    request: PutRequest.encode(put(key)).finish(),
    sequence: 0,
    nonce: 0,
  }));
  const message = { operations: writes, timeoutMs: 0, session: 0n, firstIncomplete: 0, responseMaxBytes: 0 };
  const before = solo.proposals.length;
  const answers = await client.exchange(operationsService.methods.execute, [message], member.ada);
  const refused = answers.flatMap(({ results }) => results).filter(({ failure }) => failure !== undefined);
  assert.deepEqual(
    refused.map(({ id, failure }) => [id, failure?.message]),
    [[2, 'etcdserver: permission denied']],
  );
  const proposed = solo.proposals.slice(before).map(({ body }) => body.$case);
  assert.deepEqual(proposed.sort(), ['put', 'writeBatch']);
});

test('many puts do not enter the log if their user may not make one of them', async () => {
  await using member = await GuardedMember.open();
  const { client, member: solo } = member.frontend;
  const { session } = await client.sessions.open({ idleMs: 0 }, member.ada);
  const failureOf = async (names: readonly string[]): Promise<string | undefined> => {
    const keys = names.map(bytes);
    const puts = { session, firstIncomplete: 1, keys, values: keys, sequences: [1, 2], nonces: [0, 0] };
    const request = PutManyRequest.encode(puts).finish();
    const operations = [{ id: 1, method: OperationMethod.PUT_MANY, request, sequence: 0, nonce: 0 }];
    const message = OperationBatch.create({ operations });
    const [answer] = await client.exchange(operationsService.methods.execute, [message], member.ada);
    return answer?.results[0]?.failure?.message;
  };
  const { revision } = solo.store;
  assert.equal(await failureOf(['ada/1', 'secret']), 'etcdserver: permission denied');
  assert.equal(solo.store.revision, revision);
  assert.equal(await failureOf(['ada/1', 'ada/2']), undefined);
  assert.equal(solo.store.revision, revision + 2);
});

test('a path in another spelling leads to no method', async () => {
  await using member = await GuardedMember.open();
  const session = connect(member.frontend.url);
  for (const path of ['etcdserverpb.KV/Range', '//etcdserverpb.KV/Range', '/etcdserverpb.kv/range']) {
    const call = session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
    });
    call.end(Buffer.alloc(5)); // an empty message
    const [headers] = (await once(call, 'response')) as [Readonly<Record<string, string>>];
    assert.equal(headers['grpc-status'], '12', path);
    call.close();
  }
  session.close();
});

test('a user reads and writes what the roles permit, over gRPC and JSON', async () => {
  await using member = await GuardedMember.open();
  const { client, url } = member.frontend;
  const { ada } = member;
  await client.kv.put(put('ada/1', { value: bytes('x') }), ada);
  assert.equal((await client.kv.range(get('ada/1'), ada)).kvs.length, 1);
  await assert.rejects(
    client.kv.range(get('secret'), ada),
    /7 PERMISSION_DENIED: etcdserver: permission denied/,
  );
  await assert.rejects(client.kv.put(put('secret'), ada), /permission denied/);

  const range = async (key: string, headers: Record<string, string>): Promise<string> => {
    const body = JSON.stringify({ key: Buffer.from(key).toString('base64') });
    return (
      await fetch(`${url}/v3/kv/range`, {
        method: 'POST',
        body,
        headers: { ...headers, 'content-type': 'application/json' },
      })
    ).text();
  };
  const { token } = ada.metadata;
  for (const authorization of [token, `Bearer ${token}`]) {
    assert.match(await range('ada/1', { authorization }), /"count":"1"/);
    assert.match(await range('secret', { authorization }), /permission denied/);
  }
  assert.match(await range('ada/1', {}), /user name is empty/);
  assert.match(await range('ada/1', { authorization: 'guess' }), /invalid auth token/);
});

test('locks, elections, streams and keys with a time to live need the permission for their keys', async () => {
  await using member = await GuardedMember.open();
  const { client } = member.frontend;
  const { ada } = member;
  const { ID: lease } = await client.lease.leaseGrant({ ID: 0n, TTL: 3600 }, ada);
  const uses = (prefix: string): Readonly<Record<string, () => Promise<unknown>>> => {
    const name = bytes(`${prefix}1`);
    const value = bytes('x');
    const leader = { name, key: bytes(`${prefix}1/${lease.toString(16)}`), rev: 1, lease };
    const streamed = RangeRequest.encode(get(`${prefix}1`)).finish();
    return {
      lock: async () => client.lock.unlock({ key: (await client.lock.lock({ name, lease }, ada)).key }, ada),
      campaign: async () => client.election.campaign({ name, lease, value }, ada),
      proclaim: async () => client.election.proclaim({ leader, value }, ada),
      leader: async () => client.election.leader({ name }, ada),
      resign: async () => client.election.resign({ leader }, ada),
      unlock: async () => client.lock.unlock({ key: leader.key }, ada),
      'put with a time to live': async () =>
        client.expiring.put({ key: name, value, ttl: 60, lease: 0n, prevKv: false }, ada),
      'range stream': async () => {
        const stream = client.openStream(kvService.methods.rangeStream.path, ada);
        stream.end(Buffer.from(streamed));
        const { details } = await new Promise<{ details: string }>((resolve) => {
          stream.once('status', resolve).resume();
        });
        if (details !== 'OK' && details !== '') throw new Error(details);
      },
    };
  };
  for (const [use, run] of Object.entries(uses('secret'))) {
    await assert.rejects(run(), /permission denied/, use);
  }
  for (const [use, run] of Object.entries(uses('ada/'))) {
    // What is permitted may still fail, such as a proclamation of somebody who does not lead.
    const failure = await run().then(() => '', String);
    assert.doesNotMatch(failure, /permission denied/, use);
  }
});

test('a wrong password, an unknown user and a user without a password cannot log in', async () => {
  await using member = await GuardedMember.open();
  const { client } = member.frontend;
  const request = AuthUserAddRequest.create({ name: 'bob', options: { noPassword: true } });
  await client.auth.userAdd(request, member.root);
  for (const [name, password] of [
    ['ada', 'wrong'],
    ['eve', 'password of eve'],
    ['bob', ''],
  ] as const) {
    await assert.rejects(
      client.auth.authenticate({ name, password }),
      /etcdserver: authentication failed, invalid user ID or password/,
    );
  }
});

test('another password ends the logins with the old one', async () => {
  await using member = await GuardedMember.open();
  const { client } = member.frontend;
  await client.auth.userChangePassword({ name: 'ada', password: 'new', hashedPassword: '' }, member.root);
  await assert.rejects(client.kv.range(get('ada/1'), member.ada), /invalid auth token/);
  const { token } = await client.auth.authenticate({ name: 'ada', password: 'new' });
  await client.kv.range(get('ada/1'), { metadata: { token } });
});

test('users learn about themselves and their roles, and the keys of a lease if they may read them', async () => {
  await using member = await GuardedMember.open();
  const { client } = member.frontend;
  const { ada, root } = member;
  assert.deepEqual((await client.auth.userGet({ name: 'ada' }, ada)).roles, ['team']);
  assert.equal((await client.auth.roleGet({ role: 'team' }, ada)).perm.length, 1);
  await assert.rejects(client.auth.userGet({ name: 'root' }, ada), /permission denied/);
  await assert.rejects(client.auth.roleGet({ role: 'root' }, ada), /permission denied/);
  const { ID } = await client.lease.leaseGrant({ ID: 0n, TTL: 3600 }, root);
  await client.kv.put(put('secret', { lease: ID }), root);
  const asked = LeaseTimeToLiveRequest.create({ ID, keys: true });
  await assert.rejects(client.lease.leaseTimeToLive(asked, ada), /permission denied/);
  assert.equal((await client.lease.leaseTimeToLive(asked, root)).keys.length, 1);
  assert.equal((await client.lease.leaseTimeToLive({ ID, keys: false }, ada)).TTL > 0, true);
});

/** Sends requests to create watchers, and reads responses one by one. */
class WatchCaller {
  readonly #stream: ReturnType<TestFrontend['client']['openStream']>;
  readonly #responses: AsyncIterator<Buffer>;

  constructor({ client }: TestFrontend, login: Login) {
    this.#stream = client.openStream(watchService.methods.watch.path, login);
    this.#responses = this.#stream[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  }

  async create(key: string, rangeEnd = ''): Promise<WatchResponse> {
    const createRequest = WatchCreateRequest.create({ key: bytes(key), rangeEnd: bytes(rangeEnd) });
    const request = WatchRequest.create({ requestUnion: { $case: 'createRequest', createRequest } });
    this.#stream.write(Buffer.from(WatchRequest.encode(request).finish()));
    return this.next();
  }

  async next(): Promise<WatchResponse> {
    const { value } = await this.#responses.next();
    return WatchResponse.decode(value as Buffer);
  }

  close(): void {
    this.#stream.cancel();
  }
}

test('a watcher needs the permission for all of its keys, and ends when it is revoked', async () => {
  await using member = await GuardedMember.open();
  const { client } = member.frontend;
  const { ada, root } = member;
  const caller = new WatchCaller(member.frontend, ada);
  for (const [key, rangeEnd] of [
    ['secret', ''],
    ['ada/', 'ada1'],
    // A single zero byte means all keys from the first one on.
    ['ada/1', '\0'],
  ] as const) {
    const refusal = await caller.create(key, rangeEnd);
    assert.deepEqual([refusal.watchId, refusal.canceled, refusal.cancelReason], [-1n, true, forbidden]);
  }
  const created = await caller.create('ada/', 'ada0');
  assert.equal(created.canceled, false);
  await client.kv.put(put('ada/1'), root);
  assert.equal((await caller.next()).events.length, 1);
  await client.auth.userRevokeRole({ name: 'ada', role: 'team' }, root);
  await client.kv.put(put('ada/2'), root);
  const ended = await caller.next();
  assert.deepEqual([ended.canceled, ended.cancelReason], [true, forbidden]);
  assert.deepEqual(ended.events, []);
  caller.close();
});

test('a member that has started serves no call before it knows whether users must log in', async () => {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  const access = new AccessControl({
    member,
    tokens: { verify: () => null },
    clock,
    certifiedNameOf: () => null,
  });
  const call = { deadlineMs: Infinity };
  const admit = async (method: { readonly path: string }): Promise<void> =>
    access.identify(
      accessRules.get(method.path),
      { metadata: () => null, connection: {}, author: undefined },
      call,
    );
  // Without a leader it tells about itself, but nothing of its data.
  member.failure = new ReplicaError('no-leader', 'there is none');
  await admit(maintenanceService.methods.status);
  for (const method of [kvService.methods.range, maintenanceService.methods.snapshot]) {
    await assert.rejects(admit(method), { code: 'no-leader' });
  }
  member.failure = null;
  const { promise, resolve } = Promise.withResolvers<void>();
  member.gate = promise;
  const range = admit(kvService.methods.range);
  member.gate = Promise.resolve();
  // The member applies the rest of its log. So it learns that authentication is on.
  for (const change of [
    { $case: 'userAdd', userAdd: AuthUserAddRequest.create({ name: 'root', hashedPassword: 'hash' }) },
    { $case: 'userGrantRole', userGrantRole: { user: 'root', role: 'root' } },
    { $case: 'enable', enable: {} },
  ] as const) {
    await member.propose({ $case: 'authChange', authChange: { change } }, call);
  }
  resolve();
  await assert.rejects(range, /user name is empty/);
  access.close();
});

test('an unauthenticated caller is served by a member that has yet to learn that authentication is off', async () => {
  await using member = await GuardedMember.open();
  const { client, member: solo } = member.frontend;
  const { promise, resolve } = Promise.withResolvers<void>();
  solo.gate = promise;
  const readsBefore = solo.reads.length;
  const range = client.kv.range(get('secret'));
  await until('the member catches up', () => solo.reads.length > readsBefore);
  solo.gate = Promise.resolve();
  await client.auth.authDisable({}, member.root);
  resolve();
  assert.equal((await range).kvs.length, 1);
});

test('a member that learns during a call that users must log in identifies the caller then', async () => {
  await using member = await GuardedMember.open();
  const { client, member: solo } = member.frontend;
  await client.auth.authDisable({}, member.root);
  const { promise, resolve } = Promise.withResolvers<void>();
  solo.gate = promise;
  const before = solo.reads.length + solo.proposals.length;
  const outcomes = Promise.allSettled([
    client.kv.range(get('ada/1')),
    client.kv.put(put('ada/1')),
    client.kv.range(get('ada/1'), member.ada),
    client.kv.put(put('ada/1'), member.ada),
    client.kv.put(put('secret'), member.ada),
  ]);
  await until('the calls wait', () => solo.reads.length + solo.proposals.length === before + 5);
  solo.gate = Promise.resolve();
  await client.auth.authEnable({});
  resolve();
  assert.deepEqual(
    (await outcomes).map((outcome) => outcome.reason?.details ?? 'answered'),
    [
      'etcdserver: user name is empty',
      'etcdserver: user name is empty',
      'answered',
      'answered',
      'etcdserver: permission denied',
    ],
  );
});

test('the request of an unauthenticated caller is not decoded', async () => {
  await using member = await GuardedMember.open();
  const { client } = member.frontend;
  const sendGarbage = async (path: string, login?: Login): Promise<string> => {
    const stream = client.openStream(path, login);
    stream.end(Buffer.from([0xff]));
    return new Promise((resolve) => stream.once('status', ({ details }) => resolve(details)).resume());
  };
  for (const { path } of [kvService.methods.txn, kvService.methods.rangeStream, kvService.methods.compact]) {
    assert.match(await sendGarbage(path, member.root), /no valid protobuf message/);
    assert.match(await sendGarbage(path), /user name is empty/);
    assert.match(await sendGarbage(path, { metadata: { token: 'guess' } }), /invalid auth token/);
  }
});

test('a member without a leader serves what it can to users, and tells unauthenticated callers to log in if it is sure', async () => {
  await using member = await GuardedMember.open();
  const { client, member: solo } = member.frontend;
  solo.failure = new ReplicaError('no-leader', 'there is none');
  await client.kv.range({ ...get('ada/1'), serializable: true }, member.ada);
  await assert.rejects(client.kv.range(get('ada/1')), /no leader/);
  await assert.rejects(client.maintenance.status({}), /user name is empty/);
  await assert.rejects(client.kv.range(get('ada/1'), { metadata: { token: 'old' } }), /invalid auth token/);
});

test('lists leave out the keys that the user may not read, and only root sees sessions', async () => {
  await using member = await GuardedMember.open();
  const { client } = member.frontend;
  await client.lease.leaseGrant({ ID: 10n, TTL: 3_600 }, member.root);
  for (const key of ['ada/lock/a', 'other/lock/a']) {
    await client.kv.put(put(key, { lease: 10n }), member.root);
  }
  const listed = async (login: Login): Promise<readonly string[][]> => {
    const { leases } = await client.leases.list({ limit: 0 }, login);
    const { queues } = await client.leases.queues({ limit: 0 }, login);
    const keys = leases.flatMap((lease) => lease.keys).map((key) => Buffer.from(key).toString());
    return [keys, queues.map(({ name }) => Buffer.from(name).toString())];
  };
  assert.deepEqual(await listed(member.ada), [['ada/lock/a'], ['ada/lock']]);
  assert.deepEqual(await listed(member.root), [
    ['ada/lock/a', 'other/lock/a'],
    ['ada/lock', 'other/lock'],
  ]);
  await assert.rejects(client.leases.list({ limit: 0 }), /user name is empty/);
  await assert.rejects(client.sessions.list({ limit: 0 }, member.ada), /permission denied/);
  assert.equal((await client.sessions.list({ limit: 0 }, member.root)).total, 0);
});

test('administration is decided by the latest permissions', async () => {
  await using member = await GuardedMember.open();
  const { client, member: solo } = member.frontend;
  await client.auth.userGrantRole({ user: 'ada', role: 'root' }, member.root);
  const { promise, resolve } = Promise.withResolvers<void>();
  solo.gate = promise;
  const readsBefore = solo.reads.length;
  const refused = assert.rejects(client.cluster.memberRemove({ ID: 1n }, member.ada), /permission denied/);
  await until('the member catches up', () => solo.reads.length > readsBefore || solo.changes.length > 0);
  solo.gate = Promise.resolve();
  await client.auth.userRevokeRole({ name: 'ada', role: 'root' }, member.root);
  resolve();
  await refused;
  assert.deepEqual(solo.changes, []);
});

test('streams end with the login of their user, and when logins become necessary', async () => {
  await using member = await GuardedMember.open();
  const { client } = member.frontend;
  const { ada, root } = member;
  const createRequest = WatchCreateRequest.create({ key: bytes('ada/1') });
  const watch = WatchRequest.create({ requestUnion: { $case: 'createRequest', createRequest } });
  /** Opens a stream. Resolves when it has answered, with a function that tells how it ended, or that it answers again. */
  const open = async (path: string, request: Uint8Array, login?: Login): Promise<() => Promise<string>> => {
    const stream = client.openStream(path, login);
    const end = new Promise<string>((resolve) => {
      stream.once('status', ({ details }) => resolve(details));
    });
    const answer = async (): Promise<string> => {
      stream.write(Buffer.from(request));
      return new Promise((resolve) => stream.once('data', () => resolve('it goes on')));
    };
    await answer();
    return async () => Promise.race([end, answer()]);
  };
  const openAll = async (login?: Login): Promise<readonly (() => Promise<string>)[]> =>
    Promise.all([
      open(watchService.methods.watch.path, WatchRequest.encode(watch).finish(), login),
      open(
        leaseService.methods.leaseKeepAlive.path,
        LeaseKeepAliveRequest.encode({ ID: 1n }).finish(),
        login,
      ),
    ]);
  const ended = 'quorate: the login with which the stream was opened has ended';

  const ofAda = await openAll(ada);
  await client.auth.userDelete({ name: 'ada' }, root);
  for (const endOf of ofAda) assert.equal(await endOf(), ended);
  await client.auth.authDisable({}, root);
  const anonymous = await openAll();
  await client.auth.authEnable({});
  for (const endOf of anonymous) assert.equal(await endOf(), ended);
});

test('streams outlive their token, but not their password; only those that carry single calls end with it', async () => {
  await using member = await GuardedMember.open();
  const { client, member: solo } = member.frontend;
  const clock = new ManualClock();
  let claims: Author | null = { user: 'ada', revision: solo.store.auth.revision };
  let uses = 0;
  const verify = (): Author | null => {
    uses += 1;
    return claims;
  };
  const access = new AccessControl({ member: solo, tokens: { verify }, clock, certifiedNameOf: () => null });
  const open = async ({ path }: { readonly path: string }): Promise<StreamContext> => {
    const call = {
      timeoutMs: null,
      signal: new AbortController().signal,
      connection: {},
      metadata: () => 'token',
    };
    const context = new StreamContext(call, solo.clock, { timeoutMaxMs: 300_000, answerReserveMs: 0 });
    await access.identify(accessRules.get(path), context, context.call());
    await access.authorizeStream(accessRules.get(path), context);
    return context;
  };
  const streams = await Promise.all(
    [
      watchService.methods.watch,
      leaseService.methods.leaseKeepAlive,
      electionService.methods.observe,
      operationsService.methods.execute,
      fastWritesService.methods.record,
    ].map(open),
  );
  const ended = (): readonly boolean[] => streams.map(({ failure }) => failure !== null);
  uses = 0;
  await clock.advance(5_000);
  assert.equal(uses, streams.length, 'an open stream keeps a simple token valid');
  claims = null;
  await clock.advance(60_000);
  assert.deepEqual(ended(), [false, false, false, true, true]);
  await client.auth.userChangePassword({ name: 'ada', password: 'new', hashedPassword: '' }, member.root);
  assert.deepEqual(ended(), [true, true, true, true, true]);
  access.close();
});

test('a certificate whose name is no user shows status, members and alarms, and nothing else', async () => {
  await using member = await GuardedMember.open();
  const { client, member: solo, clock } = member.frontend;
  const tokens = { verify: () => ({ user: 'probe', revision: 1 }) };
  const access = new AccessControl({ member: solo, tokens, clock, certifiedNameOf: () => 'probe' });
  const admitted = async (token: string | null): Promise<readonly string[]> => {
    const paths: string[] = [];
    for (const [path, { needs }] of accessRules) {
      if (needs === 'nothing') continue;
      const caller = { metadata: () => token, connection: {}, author: undefined };
      const call = { deadlineMs: clock.monotonicMs() + 300_000 };
      await access.identify(accessRules.get(path), caller, call);
      await access.authorize(accessRules.get(path), caller.author, call).then(
        () => paths.push(path),
        (error: unknown) =>
          assert.match(String(error), token === null ? /has no permission/ : /log in again/),
      );
    }
    return paths;
  };
  const { alarm, status } = maintenanceService.methods;
  assert.deepEqual(await admitted(null), [clusterService.methods.memberList.path, status.path, alarm.path]);
  assert.deepEqual(await admitted('of a deleted user'), []);
  await client.maintenance.alarm({ action: 0, memberID: 0n, alarm: 0 }, member.ada);
  await assert.rejects(
    client.maintenance.alarm({ action: 1, memberID: 1n, alarm: 1 }, member.ada),
    /permission denied/,
  );
  access.close();
});

test('the audit log hears of every call, with who made it and how it ended', async () => {
  await using member = await GuardedMember.open();
  const { client, audited } = member.frontend;
  assert(audited.every(({ user }) => user === null));
  audited.length = 0;
  await client.kv.put(put('ada/1'), member.ada);
  await assert.rejects(client.kv.put(put('secret'), member.ada));
  await assert.rejects(client.auth.userList({}, member.ada));
  await assert.rejects(client.kv.range(get('ada/1')));
  await client.auth.userList({}, member.root);
  assert.deepEqual(
    audited.map(({ user, method, status }) => `${user} ${method.split('/').at(-1)} ${status}`),
    [
      'ada Put ok',
      'ada Put permission-denied',
      'ada UserList permission-denied',
      'null Range invalid-argument',
      'root UserList ok',
    ],
  );
  assert.equal(audited[0]?.address, '127.0.0.1');
});
