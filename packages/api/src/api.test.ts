import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { Readable } from 'node:stream';
import { describe, test } from 'node:test';
import {
  AlarmRequest,
  AlarmRequest_AlarmAction,
  AlarmType,
  clusterService,
  CompactionRequest,
  DeleteRangeRequest,
  health,
  healthService,
  leadershipService,
  kvService,
  leaseService,
  lockService,
  maintenanceService,
  type MethodDescription,
  MoveLeaderRequest,
  operationsService,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '@quorate/protocol';
import { ReplicaError } from '@quorate/replica';
import { ManualClock } from '@quorate/replica/testing';
import { RecordingLogger } from './testing/recording-logger.ts';
import { Api } from './api.ts';
import { soloApi, soloApiOptions } from './testing/solo-api.ts';
import { SoloMember } from './testing/solo-member.ts';
import { ApiError } from './errors/api-error.ts';
import type { IncomingCall } from './calls/call-context.ts';

const kv = kvService.methods;

function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

type CallSettings = { timeoutMs?: number | null; signal?: AbortSignal; metadata?: Record<string, string> };

/** The API of a member without consensus, called as an adapter calls it. */
class TestApi {
  readonly clock = new ManualClock();
  readonly member = new SoloMember(this.clock);
  readonly logger = new RecordingLogger();
  readonly api = soloApi(this.member, {
    requestMaxBytes: 1024 * 1024,
    logger: this.logger,
    normalizePeerUrl: (url) => (url.startsWith('http://') ? url : null),
    poolSizes: { calls: 6, waiting: 6 },
  });
  readonly #methods = this.api.methods;

  async raw(path: string, request: Uint8Array, settings: CallSettings = {}): Promise<Uint8Array> {
    const method = this.#methods.get(path);
    assert(method?.kind === 'unary', path);
    return method.invoke(request, incoming(settings));
  }

  async call<Request, Response>(
    method: MethodDescription<Request, Response>,
    request: Request,
    settings: CallSettings = {},
  ): Promise<Response> {
    return method.response.decode(
      await this.raw(method.path, method.request.encode(request).finish(), settings),
    );
  }

  async collect<Request, Response>(
    method: MethodDescription<Request, Response>,
    request: Request,
    settings: CallSettings = {},
  ): Promise<Response[]> {
    const found = this.#methods.get(method.path);
    assert(found?.kind === 'server-stream');
    const responses: Response[] = [];
    for await (const messages of found.invoke(method.request.encode(request).finish(), incoming(settings))) {
      for (const message of messages) responses.push(method.response.decode(message));
    }
    return responses;
  }

  async put(key: string, value: string): Promise<void> {
    await this.call(kv.put, PutRequest.create({ key: bytes(key), value: bytes(value) }));
  }
}

function incoming(settings: CallSettings): IncomingCall {
  return {
    timeoutMs: settings.timeoutMs ?? null,
    signal: settings.signal ?? new AbortController().signal,
    connection: {},
    metadata: (name) => settings.metadata?.[name] ?? null,
  };
}

async function assertFails(
  work: Promise<unknown>,
  status: string,
  message: string | RegExp,
): Promise<ApiError> {
  let failure: unknown = null;
  await work.catch((error: unknown) => {
    failure = error;
  });
  assert(failure instanceof ApiError, String(failure));
  assert.equal(failure.status, status);
  if (typeof message === 'string') assert.equal(failure.message, message);
  else assert.match(failure.message, message);
  return failure;
}

const get = (key: string, more: Partial<RangeRequest> = {}) =>
  RangeRequest.create({ key: bytes(key), ...more });

function transaction(...operations: Parameters<typeof RequestOp.create>[0][]): TxnRequest {
  return TxnRequest.create({ success: operations.map((operation) => RequestOp.create(operation)) });
}

describe('every response has a header', () => {
  const expected = { clusterId: 0xc1n, memberId: 0xabcn, raftTerm: 7 };

  test('with the revision that the request created or read', async () => {
    const api = new TestApi();
    const put = await api.call(kv.put, PutRequest.create({ key: bytes('a'), value: bytes('1') }));
    assert.deepEqual(put.header, { ...expected, revision: 2 });
    const range = await api.call(kv.range, get('a'));
    assert.deepEqual(range.header, { ...expected, revision: 2 });
    const txn = await api.call(kv.txn, transaction());
    assert.deepEqual(txn.header, { ...expected, revision: 2 });
    const removed = await api.call(kv.deleteRange, DeleteRangeRequest.create({ key: bytes('a') }));
    assert.deepEqual(removed.header, { ...expected, revision: 3 });
    const compacted = await api.call(kv.compact, CompactionRequest.create({ revision: 3, physical: true }));
    assert.deepEqual(compacted.header, { ...expected, revision: 3 });
    const status = await api.call(maintenanceService.methods.status, {});
    assert.deepEqual(status.header, { ...expected, revision: 3 });
  });

  test('without a revision if the response is about none', async () => {
    const api = new TestApi();
    const { header } = await api.call(clusterService.methods.memberList, { linearizable: false });
    assert.deepEqual(header, { ...expected, revision: 0 });
  });
});

test('an empty memory engine has a size, because etcdctl divides by it', async () => {
  const { dbSize, dbSizeInUse } = await new TestApi().call(maintenanceService.methods.status, {});
  assert.deepEqual([dbSize, dbSizeInUse], [1, 0]);
});

test('a compaction whose space is not freed in time has an unknown outcome', async () => {
  const api = new TestApi();
  for (let count = 0; count < 2_000; count += 1)
    await api.call(kv.put, PutRequest.create({ key: bytes('a') }));
  const compaction = CompactionRequest.create({ revision: api.member.store.revision, physical: true });
  const work = api.call(kv.compact, compaction, { timeoutMs: 0 });
  const failure = await assertFails(work, 'unavailable', /request timed out/);
  assert.equal(api.member.store.compactedRevision, compaction.revision);
  assert.equal(failure.outcome, 'unknown');
});

test('a physical compaction may take until the deadline of the client', async () => {
  const api = new TestApi();
  const { clock, member } = api;
  for (let count = 0; count < 2_000; count += 1)
    await api.call(kv.put, PutRequest.create({ key: bytes('a') }));
  const compaction = CompactionRequest.create({ revision: member.store.revision, physical: true });
  const progress = { isOver: false };
  const work = api.call(kv.compact, compaction).finally(() => (progress.isOver = true));
  while (!progress.isOver) {
    if (member.store.compactedRevision === compaction.revision) await clock.advance(8_000);
    await new Promise((resolve) => setImmediate(resolve));
  }
  await work;
  assert.equal(member.store.removeCompacted(1), true);
});

describe('reads', () => {
  test('are linearizable unless the client asks for serializable ones', async () => {
    const api = new TestApi();
    await api.call(kv.range, get('a', { serializable: true }));
    assert.equal(api.member.reads.length, 0);
    await api.call(kv.range, get('a'));
    assert.equal(api.member.reads.length, 1);
  });

  test('a read-only transaction is linearizable unless all its operations are serializable', async () => {
    const api = new TestApi();
    const local = {
      request: { $case: 'requestRange', requestRange: get('a', { serializable: true }) },
    } as const;
    const asked = { request: { $case: 'requestRange', requestRange: get('a') } } as const;
    await api.call(kv.txn, transaction(local, local));
    assert.equal(api.member.reads.length, 0);
    await api.call(kv.txn, transaction(local, asked));
    assert.equal(api.member.reads.length, 1);
    assert.equal(api.member.proposals.length, 0);
  });

  test('an empty key is refused without a read index', async () => {
    const api = new TestApi();
    api.member.failure = new ReplicaError('no-leader', '');
    await assertFails(api.call(kv.range, get('')), 'invalid-argument', 'etcdserver: key is not provided');
    assert.equal(api.member.reads.length, 0);
  });
});

describe('the deadline of a call', () => {
  const deadlines: readonly [string, number | null, number][] = [
    ['the limit of the server if the client does not say', null, 7_000],
    ['what the client says if that is less, and a little less, so that it hears an answer', 1_500, 1_350],
    ['three quarters of a very short time', 100, 75],
    ['the limit of the server if the client would wait longer', 60_000, 7_000],
  ];
  for (const [what, timeoutMs, expectedMs] of deadlines) {
    test(what, async () => {
      const api = new TestApi();
      const nowMs = api.clock.monotonicMs();
      await api.call(kv.put, PutRequest.create({ key: bytes('a') }), { timeoutMs });
      await api.call(kv.range, get('a'), { timeoutMs });
      assert.equal(api.member.proposals[0]?.call.deadlineMs, nowMs + expectedMs);
      assert.equal(api.member.reads[0]?.deadlineMs, nowMs + expectedMs);
    });
  }
});

describe('a failed call', () => {
  test('has an unknown outcome if the leader was lost during a write', async () => {
    const api = new TestApi();
    api.member.failure = new ReplicaError('unknown-outcome', '');
    const text = 'etcdserver: request timed out, possibly due to previous leader failure';
    const error = await assertFails(api.put('a', '1'), 'unavailable', text);
    assert.equal(error.outcome, 'unknown');
  });

  test('is an invalid argument if the request is no protobuf message', async () => {
    const api = new TestApi();
    const work = api.raw('/etcdserverpb.KV/Put', new Uint8Array([0x0a, 0x7f, 0x01]));
    await assertFails(
      work,
      'invalid-argument',
      /^the request to etcdserverpb\.KV\/Put is no valid protobuf message: /,
    );
  });

  test('logs the details of a server fault, and does not send them to the client', async () => {
    const api = new TestApi();
    api.member.failure = new TypeError('secret.path is not a function');
    const error = await assertFails(
      api.put('a', '1'),
      'internal',
      /^etcdserver: internal error, see the log/,
    );
    assert.equal(error.outcome, 'unknown');
    assert.equal(api.logger.count('error: a call of etcdserverpb.KV/Put failed'), 1);
  });

  test('fails at once without a leader if the client requires one', async () => {
    const api = new TestApi();
    api.member.leader = null;
    const metadata = { hasleader: 'true' };
    await assertFails(api.call(kv.range, get('a'), { metadata }), 'unavailable', 'etcdserver: no leader');
    await api.call(kv.range, get('a', { serializable: true }));
  });
});

describe('the number of calls', () => {
  test('is limited, and a call that ends makes room', async () => {
    const api = new TestApi();
    const gate = Promise.withResolvers<void>();
    api.member.gate = gate.promise;
    const running = [1, 2, 3].map((number) => api.put(`${number}`, ''));
    await assertFails(api.put('4', ''), 'resource-exhausted', 'etcdserver: too many requests');
    gate.resolve();
    await Promise.all(running);
    await api.put('4', '');
  });

  test('is not used up by calls that wait for a lock', async () => {
    const api = new TestApi();
    const { lock } = lockService.methods;
    const name = bytes('job');
    for (const ID of [1n, 2n]) await api.call(leaseService.methods.leaseGrant, { ID, TTL: 600 });
    await api.call(lock, { name, lease: 1n });
    const gone = new AbortController();
    const waiting = [1, 2, 3].map(() => api.call(lock, { name, lease: 2n }, { signal: gone.signal }));
    await assertFails(
      api.call(lock, { name, lease: 2n }),
      'resource-exhausted',
      'etcdserver: too many requests',
    );
    await api.put('1', '');
    // A signal compares each new listener with all that it has.
    assert.equal(getEventListeners(api.api.stopping, 'abort').length, 1, 'one for all waiting calls');
    gone.abort();
    await Promise.allSettled(waiting);
    await api.call(lock, { name, lease: 1n });
  });

  test('falls to zero when the server stops: running calls end, and new ones are refused', async () => {
    const api = new TestApi();
    const gate = Promise.withResolvers<void>();
    api.member.gate = gate.promise;
    const running = api.put('1', '');
    const drained = api.api.drain();
    await assertFails(api.put('2', ''), 'unavailable', 'etcdserver: server stopped');
    gate.resolve();
    await api.clock.finish(Promise.all([running, drained]));
    assert.equal(api.clock.pendingTimers, 0);
  });

  test('does not delay the stop for longer than the grace period', async () => {
    const api = new TestApi();
    api.member.gate = new Promise(() => undefined);
    void api.put('1', '').catch(() => undefined);
    const drained = api.api.drain();
    await api.clock.advance(2_000);
    await drained;
  });
});

describe('the cluster and the member', () => {
  test('a member that has published nothing has the name and the address of the configuration', async () => {
    const api = new TestApi();
    const publishMember = { memberId: api.member.id, name: 'n0', clientUrls: ['http://10.0.0.0:2379'] };
    await api.member.propose({ $case: 'publishMember', publishMember }, { deadlineMs: 1_000 });
    const { members } = await api.call(clusterService.methods.memberList, { linearizable: true });
    assert.deepEqual(members, [
      {
        ID: 0xabcn,
        name: 'n0',
        peerURLs: ['http://10.0.0.0:2380'],
        clientURLs: ['http://10.0.0.0:2379'],
        isLearner: false,
      },
      { ID: 0xdefn, name: 'n1', peerURLs: ['http://10.0.0.1:2380'], clientURLs: [], isLearner: true },
    ]);
    assert.equal(api.member.reads.length, 1);
  });

  test('a membership change answers with the new list and the requested role', async () => {
    const api = new TestApi();
    const { memberAdd, memberRemove, memberUpdate, memberPromote } = clusterService.methods;
    const peerURLs = ['http://10.0.0.9:2380'];
    for (const isLearner of [false, true]) {
      const { member, members } = await api.call(memberAdd, { peerURLs, isLearner });
      assert.deepEqual(member, { ID: 0x111n, name: '', peerURLs, clientURLs: [], isLearner });
      assert.equal(members.find(({ ID }) => ID === 0x111n)?.isLearner, true, 'until it has caught up');
    }
    await api.call(memberRemove, { ID: 0xdefn });
    await api.call(memberUpdate, { ID: 0xdefn, peerURLs });
    assert.equal((await api.call(memberPromote, { ID: 0xdefn })).members.length, 2);
    const add = { kind: 'add', name: '', peerUrls: peerURLs } as const;
    assert.deepEqual(api.member.changes, [
      { ...add, becomesVoter: true },
      { ...add, becomesVoter: false },
      { kind: 'remove', id: 0xdefn },
      { kind: 'update-peer-urls', id: 0xdefn, peerUrls: peerURLs },
      { kind: 'promote', id: 0xdefn },
    ]);
  });

  test('an invalid membership change is refused before it reaches the leader', async () => {
    const api = new TestApi();
    const { memberAdd, memberRemove } = clusterService.methods;
    const [url] = ['http://10.0.0.9:2380'];
    for (const peerURLs of [[], ['10.0.0.9'], [url, url]]) {
      await assertFails(
        api.call(memberAdd, { peerURLs, isLearner: false }),
        'invalid-argument',
        'etcdserver: given member URLs are invalid',
      );
    }
    await assertFails(api.call(memberRemove, { ID: 0n }), 'not-found', 'etcdserver: member not found');
    assert.deepEqual(api.member.changes, []);
  });

  test('a learner serves only its status, its health and serializable reads', async () => {
    const api = new TestApi();
    api.member.votes = false;
    await api.call(maintenanceService.methods.status, {});
    await api.call(healthService.methods.check, { service: '' });
    await api.call(kv.range, get('a', { serializable: true }));
    for (const refused of [
      api.call(kv.range, get('a')),
      api.put('a', '1'),
      api.call(clusterService.methods.memberList, { linearizable: false }),
    ]) {
      await assertFails(refused, 'failed-precondition', 'etcdserver: rpc not supported for learner');
    }
  });

  test('the status has version, leader, sizes and problems', async () => {
    const api = new TestApi();
    await api.put('a', '1');
    const status = await api.call(maintenanceService.methods.status, {});
    assert.match(status.version, /^3\.\d+\.\d+$/);
    assert.equal(status.leader, 0xabcn);
    assert.equal(status.raftAppliedIndex, 1);
    assert.deepEqual(status.errors, []);
    api.member.leader = null;
    const orphaned = await api.call(maintenanceService.methods.status, {});
    assert.equal(orphaned.leader, 0n);
    assert.deepEqual(orphaned.errors, ['etcdserver: no leader']);
  });

  test('alarms are raised, shown in the status, and cleared', async () => {
    const api = new TestApi();
    const { alarm, status } = maintenanceService.methods;
    assert.deepEqual((await api.call(alarm, AlarmRequest.create({}))).alarms, []);
    const noSpace = { memberID: 0xabcn, alarm: AlarmType.NOSPACE };
    const raised = await api.call(alarm, { action: AlarmRequest_AlarmAction.ACTIVATE, ...noSpace });
    assert.deepEqual(raised.alarms, [noSpace]);
    assert.deepEqual((await api.call(alarm, AlarmRequest.create({}))).alarms, [noSpace]);
    assert.deepEqual((await api.call(status, {})).errors, ['memberID:2748 alarm:NOSPACE ']);
    await assertFails(api.put('a', '1'), 'resource-exhausted', 'etcdserver: mvcc: database space exceeded');
    await api.call(alarm, { action: AlarmRequest_AlarmAction.DEACTIVATE, ...noSpace });
    await api.put('a', '1');
    const unknown = AlarmRequest.create({ action: 1, alarm: 7 as AlarmType });
    await assertFails(api.call(alarm, unknown), 'invalid-argument', /unknown alarm/);
  });

  test('a corrupt member serves operators, but no data', async () => {
    const api = new TestApi();
    api.member.isIsolated = true;
    await assertFails(api.put('a', '1'), 'data-loss', 'etcdserver: corrupt cluster');
    const serializable = { key: bytes('a'), serializable: true };
    await assertFails(
      api.call(kv.range, RangeRequest.create(serializable)),
      'data-loss',
      'etcdserver: corrupt cluster',
    );
    await api.call(maintenanceService.methods.status, {});
    await api.call(clusterService.methods.memberList, { linearizable: false });
  });

  test('a corrupt member without a leader lets a client that requires one retry elsewhere', async () => {
    const api = new TestApi();
    api.member.isIsolated = true;
    api.member.leader = null;
    const settings = { metadata: { hasleader: 'true' } };
    await assertFails(api.call(kv.range, get('a'), settings), 'unavailable', 'etcdserver: no leader');
    await assertFails(
      api.collect(kv.rangeStream, get('a'), settings),
      'unavailable',
      'etcdserver: no leader',
    );
  });

  test('hashes have the revision that they are of, and the compacted revision', async () => {
    const api = new TestApi();
    const { hashKV, hash } = maintenanceService.methods;
    const empty = await api.call(hashKV, { revision: 0 });
    assert.deepEqual([empty.hash, empty.compactRevision], [1_084_519_789, -1], 'JSON leaves out a 0');
    await api.put('a', '1');
    const first = await api.call(hashKV, { revision: 0 });
    assert.deepEqual([first.hashRevision, first.compactRevision, first.header?.revision], [2, -1, 2]);
    assert.equal((await api.call(hash, {})).hash, first.hash);
    await api.put('a', '2');
    assert.deepEqual((await api.call(hashKV, { revision: 2 })).hash, first.hash);
    const second = await api.call(hashKV, { revision: 3 });
    assert.notEqual(second.hash, first.hash);
    await api.call(kv.compact, CompactionRequest.create({ revision: 3 }));
    const compacted = await api.call(hashKV, { revision: 3 });
    assert.deepEqual([compacted.hash, compacted.compactRevision], [second.hash, 3]);
    await assertFails(
      api.call(hashKV, { revision: 2 }),
      'out-of-range',
      'etcdserver: mvcc: required revision has been compacted',
    );
    await assertFails(
      api.call(hashKV, { revision: 4 }),
      'out-of-range',
      'etcdserver: mvcc: required revision is a future revision',
    );
  });

  test('there is nothing to defragment and no downgrade to prepare', async () => {
    const api = new TestApi();
    const { defragment, downgrade } = maintenanceService.methods;
    assert.equal((await api.call(defragment, {})).header, undefined);
    const request = { action: 1, version: '3.5.0' } as const;
    await assertFails(api.call(downgrade, request), 'unimplemented', /there is no downgrade to prepare/);
  });

  test('leadership moves only to a voter', async () => {
    const api = new TestApi();
    const { moveLeader } = maintenanceService.methods;
    const moved = await api.call(moveLeader, MoveLeaderRequest.create({ targetID: 0xdefn }));
    assert.equal(moved.header, undefined);
    for (const targetID of [0n, 0x123n]) {
      const work = api.call(moveLeader, MoveLeaderRequest.create({ targetID }));
      await assertFails(work, 'failed-precondition', 'etcdserver: bad leader transferee');
    }
  });

  test('every member can be asked to hand over leadership', async () => {
    const api = new TestApi();
    const { transfer } = leadershipService.methods;
    await api.call(transfer, { to: 0xdefn });
    for (const to of [0n, 0x123n]) {
      await assertFails(
        api.call(transfer, { to }),
        'failed-precondition',
        'etcdserver: bad leader transferee',
      );
    }
  });

  test('health can be checked for the server and for each service', async () => {
    const api = new TestApi();
    const { check, watch } = healthService.methods;
    for (const service of ['', 'etcdserverpb.KV']) {
      assert.deepEqual(await api.call(check, { service }), { status: 1 });
    }
    await assertFails(api.call(check, { service: 'no.such' }), 'not-found', 'unknown service no.such');
    const unknown = health.HealthCheckResponse_ServingStatus.SERVICE_UNKNOWN;
    assert.deepEqual(await api.collect(watch, { service: 'no.such' }), [{ status: unknown }]);
    const watched = api.collect(watch, { service: '' });
    void api.api.drain();
    assert.deepEqual((await watched).at(-1), { status: 2 });
  });

  test('a member does not serve while its disk hangs, and its status says why', async () => {
    const api = new TestApi();
    const { check, watch } = healthService.methods;
    const watched = api.collect(watch, { service: '' });
    await api.clock.advance(1_000);
    api.member.health.diskHungMs = 3_000;
    assert.deepEqual(await api.call(check, { service: '' }), { status: 2 });
    const { errors } = await api.call(maintenanceService.methods.status, {});
    assert.deepEqual(errors, ['the disk hangs: a write to the log has had no answer for 3.0 s']);
    await api.clock.advance(3_000);
    api.member.health.diskHungMs = 0;
    await api.clock.advance(3_000);
    void api.api.drain();
    assert.deepEqual(
      (await watched).map(({ status }) => status),
      [1, 2, 1, 2],
    );
  });
});

test('a stream that still waits for the member to catch up says that the member has stopped', async () => {
  const member = new SoloMember(new ManualClock());
  member.linearize = async ({ signal }) =>
    new Promise((_resolve, reject) => {
      signal?.addEventListener('abort', () => reject(new ReplicaError('cancelled', 'the caller gave up')));
    });
  const api = new Api(soloApiOptions(member));
  const method = api.methods.get(operationsService.methods.execute.path);
  assert(method?.kind === 'bidi-stream');
  const call = incoming({ metadata: { 'user-agent': 'quorate-client' } });
  const answer = method.invoke(Readable.from([]), call)[Symbol.asyncIterator]().next();
  // Clients retry this at another member. They give up after "request canceled".
  const refused = assertFails(answer, 'unavailable', 'etcdserver: server stopped');
  await api.drain(Object.assign(new ManualClock(), { defer: setImmediate }));
  await refused;
});
