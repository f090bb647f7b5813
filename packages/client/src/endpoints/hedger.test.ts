import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { grpcStatus } from '@quorate/grpc/client';
import {
  authService,
  fastWritesService,
  leaseService,
  OperationMethod,
  PutManyRequest,
  PutManyResponse,
  PutResponse,
  sessionsService,
} from '@quorate/protocol';
import { QuorateClient, type QuorateClientOptions } from '../index.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import type { Connection, MessageStream, UnaryAttempt, UnaryResult } from '../transport/connection.ts';
import { refusalOf } from '../transport/transport-failure.ts';
import { tickMs } from './hedge-limits.ts';

type Outcome = 'waits' | null | undefined | { readonly revision?: number; readonly code?: string };

const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

function refusal(code: number, message: string, mayHaveEffect = false): UnaryResult {
  return { ok: false, failure: refusalOf({ code, message, mayHaveEffect }) };
}

/** A member that can be silent. Its number is in its answers: as the revision, the lease and the client session. */
class Member implements Connection {
  readonly takesPutMany = true;
  readonly reachesAllMembers = true;
  isReady = true;
  isSilent = false;
  /** Answers instead of the member, by the name of the method. */
  readonly refusals = new Map<string, UnaryResult>();
  seen: UnaryAttempt[] = [];
  /** The methods of the open streams, which never answer. */
  readonly streams: string[] = [];
  streamed = 0;
  readonly #id: number;
  readonly #held: (() => void)[] = [];

  constructor(id: number) {
    this.#id = id;
  }

  get methods(): string[] {
    return this.seen.map(({ path }) => nameOf(path));
  }

  wake(): void {
    this.isSilent = false;
    for (const release of this.#held.splice(0)) release();
  }

  async connect(): Promise<'ready'> {
    await this.#awake();
    this.isReady = true;
    return 'ready';
  }

  async unary(attempt: UnaryAttempt): Promise<UnaryResult> {
    this.seen.push(attempt);
    await this.#awake();
    return this.refusals.get(nameOf(attempt.path)) ?? { ok: true, body: this.#answer(attempt) };
  }

  openStream(path: string): MessageStream {
    const { promise, resolve } = Promise.withResolvers<null>();
    this.streams.push(nameOf(path));
    void promise.then(() => this.streams.pop());
    return {
      send: () => void (this.streamed += 1),
      end: () => undefined,
      setIdle: () => undefined,
      cancel: () => resolve(null),
      // eslint-disable-next-line require-yield -- there is nothing to receive
      async *messages() {
        return await promise;
      },
    };
  }

  forgetFailure(): void {
    // It never fails.
  }

  close(): void {
    this.wake();
  }

  async #awake(): Promise<void> {
    if (this.isSilent) await new Promise<void>((resolve) => void this.#held.push(resolve));
  }

  #answer({ path, operation, body }: UnaryAttempt): Uint8Array {
    const id = BigInt(this.#id);
    const header = { clusterId: 1n, memberId: id, revision: this.#id, raftTerm: 1 };
    if (operation === OperationMethod.PUT_MANY) {
      const revisions = PutManyRequest.decode(body).keys.map(() => this.#id);
      return PutManyResponse.encode({ header, revisions, failures: [] }).finish();
    }
    const voters = ['a', 'b', 'c'].map((host, at) => ({
      id: BigInt(at + 1),
      clientUrls: [`http://${host}:1`],
    }));
    const fields = {
      header,
      session: id,
      ID: id,
      TTL: 60,
      token: 't',
      isOffered: true,
      acknowledgements: 3,
      voters,
    };
    const { leaseGrant, leaseKeepAlive } = leaseService.methods;
    const { response = PutResponse } =
      [
        sessionsService.methods.open,
        authService.methods.authenticate,
        fastWritesService.methods.describe,
        leaseGrant,
        leaseKeepAlive,
      ].find((method) => method.path === path) ?? {};
    return response.encode(response.create(fields)).finish();
  }
}

/** A client that starts at member `a`. */
function start(context: TestContext, options: Partial<QuorateClientOptions> = {}) {
  const [a, b, c] = [new Member(1), new Member(2), new Member(3)] as const;
  const members = { 'a:1': a, 'b:1': b, 'c:1': c };
  const clock = new ManualClock();
  const client = new QuorateClient({
    endpoints: Object.keys(members),
    preferLeader: false,
    timeoutMs: 60_000,
    clock,
    random: () => 0,
    connect: ({ address }) => members[address as keyof typeof members],
    ...options,
  });
  context.after(async () => {
    for (const member of [a, b, c]) member.wake();
    await client.close();
  });
  const pass = async (ms: number): Promise<void> => {
    await nextTurn();
    for (let passedMs = 0; passedMs < ms; passedMs += tickMs) {
      clock.advance(tickMs);
      await nextTurn();
    }
    await nextTurn();
  };
  /** Teaches the client that `a` answers after this time. */
  const learn = async (answerMs = 0): Promise<void> => {
    for (let count = 0; count < 8; count++) {
      a.isSilent = true;
      const put = client.put('k', 'v');
      await pass(answerMs);
      a.wake();
      await put;
      await pass(tickMs);
    }
    for (const member of [a, b, c]) member.seen = [];
  };
  /** The result of a call, or its error, or `waits`, after this time. */
  const after = async (ms: number, call: Promise<unknown>): Promise<Outcome> => {
    let result: Outcome = 'waits';
    const take = (value: unknown): void => void (result = value as Outcome);
    call.then(take, take);
    await pass(ms);
    return result;
  };
  return { client, clock, a, b, c, pass, learn, after };
}

test('a write to a silent member is copied with its id, and the member is avoided until it answers', async (context) => {
  const { client, a, b, c, learn, after } = start(context);
  await learn();
  a.isSilent = true;
  const put = client.put('k', 'v');
  assert.equal(await after(80, put), 'waits');
  assert.equal((await after(20, put)).revision, 2);
  assert.deepEqual(b.seen[0]?.session, a.seen[0]?.session);
  assert.equal((await after(0, client.put('k', 'w'))).revision, 2);
  // By this the cluster refuses the first copy, which would undo the second write.
  assert.equal(b.seen[1]?.session?.firstIncomplete, (a.seen[0]?.session?.sequence ?? 0) + 1);
  const readEverywhere = () => Promise.all([1, 2, 3].map(() => client.get('k', { serializable: true })));
  await after(0, readEverywhere());
  assert.deepEqual([a.methods, c.methods], [['Put'], ['Range']]);
  a.wake();
  await nextTurn();
  await readEverywhere();
  assert.deepEqual(a.methods, ['Put', 'Range']);
});

test('the delay is learnt from recent answers', async (context) => {
  const { client, a, learn, after } = start(context);
  await client.put('k', 'v');
  await learn(200);
  a.isSilent = true;
  const read = client.get('k');
  assert.equal(await after(500, read), 'waits');
  assert.equal(await after(100, read), null);
});

test('once one copy is answered, all calls that wait for the silent member move', async (context) => {
  const { client, a, b, learn, after } = start(context);
  await learn();
  a.isSilent = true;
  const reads = Array.from({ length: 50 }, () => client.get('k'));
  const all = Promise.all([...reads, client.renewLease(1n), client.put('x', ''), client.put('y', '')]);
  await after(100, all);
  assert.equal(b.seen.length, 1);
  assert.equal(
    (
      await after(
        20,
        all.then((results) => results.at(-1)),
      )
    ).revision,
    2,
  );
  assert.deepEqual(b.methods.slice(-2), ['LeaseKeepAlive', 'Execute']);
});

test('if all members are slow, each costs one copy at a time', async (context) => {
  const { client, a, b, c, learn, after } = start(context);
  await learn();
  a.isSilent = b.isSilent = c.isSilent = true;
  await after(1_000, Promise.all(Array.from({ length: 50 }, () => client.get('k'))));
  assert.deepEqual([a.seen.length, b.seen.length, c.seen.length], [50, 1, 1]);
  // The first to fall silent is the one for which the others wait.
  await after(0, client.get('k'));
  assert.equal(c.seen.length, 2);
});

test('copies that do not help use up a budget', async (context) => {
  const { client, a, b, c, learn, after, pass } = start(context);
  await learn();
  for (let round = 0; round < 6; round++) {
    a.isSilent = b.isSilent = c.isSilent = true;
    await after(400, client.get('k'));
    for (const member of [a, b, c]) member.wake();
    await pass(0);
    // One quick answer in each of two ticks keeps the delay short.
    for (let count = 0; count < 2; count++) await pass(tickMs).then(() => client.get('k'));
  }
  assert.equal(a.seen.length + b.seen.length + c.seen.length, 18 + 7);
});

test('a member that goes on answering is not left because one copy was quicker', async (context) => {
  const { client, a, b, learn, after } = start(context);
  await learn();
  a.isSilent = b.isSilent = true;
  const reads = Promise.all(Array.from({ length: 20 }, () => client.get('k')));
  await after(60, reads);
  const release = Promise.withResolvers<UnaryResult>();
  a.unary = () => release.promise;
  const other = client.get('k');
  await after(40, reads);
  release.resolve({ ok: true, body: new Uint8Array() });
  await other;
  b.wake();
  await after(20, reads);
  assert.equal(b.seen.length, 2);
});

test('neither a write without a session nor a long call is copied, and nothing without hedging', async (context) => {
  const etcd = start(context);
  etcd.a.refusals.set('Open', refusal(grpcStatus.unimplemented, 'unknown service'));
  const quorate = start(context);
  const plain = start(context, { hedging: false });
  for (const [{ client, a, b, c, learn, after }, call] of [
    [etcd, 'put'],
    [quorate, 'compact'],
    [plain, 'put'],
  ] as const) {
    await learn();
    a.isSilent = true;
    assert.equal(await after(500, call === 'put' ? client.put('k', 'v') : client.compact(1)), 'waits');
    assert.deepEqual([...b.methods, ...c.methods], []);
  }
});

test('a copy that is refused, or has lost its answer, leaves the result to the first attempt', async (context) => {
  const lost = 'quorate: the request has been executed, but its answer is too large to be given';
  for (const refused of [
    refusal(grpcStatus.resourceExhausted, lost, true),
    refusal(grpcStatus.permissionDenied, 'etcdserver: permission denied'),
    refusal(grpcStatus.invalidArgument, 'etcdserver: too many operations in txn request'),
    refusal(grpcStatus.invalidArgument, 'etcdserver: request is too large'),
    refusal(grpcStatus.invalidArgument, 'a reason that this client does not know'),
  ]) {
    const { client, a, b, learn, after } = start(context);
    await learn();
    a.isSilent = true;
    b.refusals.set('Put', refused);
    const put = client.put('k', 'v');
    assert.equal(await after(300, put), 'waits');
    assert.deepEqual(b.methods, ['Put']);
    a.wake();
    assert.equal((await put).revision, 1);
  }
});

test('an error that the cluster keeps as the answer of a write ends the call', async (context) => {
  const { client, a, b, learn, after } = start(context);
  await learn();
  a.isSilent = true;
  b.refusals.set('Put', refusal(grpcStatus.notFound, 'etcdserver: requested lease not found'));
  assert.equal((await after(100, client.put('k', 'v', { lease: 7n }))).code, 'lease-not-found');
});

test('the outcome of a refused write is unknown if that of its copy is', async (context) => {
  for (const [method, count] of [
    ['Put', 1],
    ['Execute', 2],
  ] as const) {
    const { client, a, b, learn, after } = start(context);
    await learn();
    a.isSilent = true;
    b.refusals.set(method, refusal(grpcStatus.unavailable, 'quorate: the disk hangs', true));
    a.refusals.set(method, refusal(grpcStatus.permissionDenied, 'etcdserver: permission denied'));
    const puts = Promise.all(Array.from({ length: count }, (_, at) => client.put(`k${at}`, 'v')));
    await after(100, puts);
    a.wake();
    assert.equal((await after(0, puts)).code, 'unknown-outcome');
  }
});

test('a copy with an unknown outcome counts, also if a later copy is refused', async (context) => {
  const { client, a, b, c, learn, after } = start(context);
  await learn();
  a.isSilent = true;
  b.refusals.set('Put', refusal(grpcStatus.unavailable, 'quorate: the disk hangs', true));
  for (const member of [a, c])
    member.refusals.set('Put', refusal(grpcStatus.permissionDenied, 'etcdserver: permission denied'));
  const put = client.put('k', 'v');
  assert.equal(await after(300, put), 'waits');
  assert.deepEqual([b.methods, c.methods], [['Put'], ['Put']]);
  a.wake();
  await assert.rejects(put, { outcome: 'unknown' });
});

test('a write that is refused for its predecessor at its deadline has an unknown outcome if a copy has', async (context) => {
  const { client, a, b, c, learn, after } = start(context);
  await learn();
  const outOfOrder = 'quorate: a predecessor of the write has not been executed';
  a.refusals.set('Put', refusal(grpcStatus.failedPrecondition, outOfOrder));
  b.refusals.set('Put', refusal(grpcStatus.unavailable, 'quorate: the disk hangs', true));
  c.refusals.set('Put', refusal(grpcStatus.unavailable, 'quorate: the disk hangs', true));
  a.isSilent = true;
  const put = client.put('k', 'v', { timeoutMs: 500 });
  assert.equal(await after(450, put), 'waits');
  a.wake();
  await assert.rejects(put, { outcome: 'unknown' });
});

test('if a copy fails, the next one goes to the third member', async (context) => {
  const { client, a, b, learn, after } = start(context);
  await learn();
  a.isSilent = true;
  b.refusals.set('Put', refusal(grpcStatus.unavailable, 'quorate: the disk hangs'));
  assert.equal((await after(200, client.put('k', 'v'))).revision, 3);
});

test('if the copy of a write fails, the writes behind it are not tried in its stead', async (context) => {
  const connect: QuorateClientOptions['connect'] = ({ address }, credentials) => {
    Object.assign(credentials, { historyId: 1n });
    return members[address[0] as 'a' | 'b' | 'c'];
  };
  const members = { a: new Member(1), b: new Member(2), c: new Member(3) };
  const { a, b, c } = members;
  context.after(() => a.wake());
  const { client, pass, after } = start(context, { connect });
  await client.put('k', 'v');
  a.isSilent = true;
  b.refusals.set('Put', refusal(grpcStatus.unavailable, 'quorate: the disk hangs'));
  const puts = [];
  for (let count = 0; count < 3; count++) {
    puts.push(client.put('k', String(count)));
    await pass(0);
  }
  const sequencesAt = ({ seen }: Member) => seen.flatMap(({ session }) => session?.sequence ?? []);
  assert.deepEqual(sequencesAt(a), [1, 2, 3, 4]);
  for (let tick = 0; tick < 50 && b.seen.length === 0; tick++) await pass(tickMs);
  b.refusals.clear();
  await pass(3 * tickMs);
  assert.deepEqual([sequencesAt(b), sequencesAt(c)], [[2], []]);
  assert.ok(Array.isArray(await after(500, Promise.all(puts))));
});

test('a write whose trials have all met an election is tried again, within the budget', async (context) => {
  const { client, a, b, c, learn, after } = start(context);
  await learn();
  a.isSilent = true;
  for (const { refusals } of [b, c])
    refusals.set('Put', refusal(grpcStatus.unavailable, 'etcdserver: no leader'));
  const put = client.put('k', 'v');
  assert.equal(await after(3_000, put), 'waits');
  assert.equal([...b.methods, ...c.methods].filter((method) => method === 'Put').length, 5);
  for (const { refusals } of [b, c]) refusals.clear();
  assert.ok([2, 3].includes((await after(2_500, put)).revision));
});

test('the spare client session and the spare lease of a late answer are ended', async (context) => {
  for (const [call, methods] of [
    [(client: QuorateClient) => client.put('k', 'v'), ['Open', 'Close']],
    [(client: QuorateClient) => client.createLease({ ttlSeconds: 60 }), ['LeaseGrant', 'LeaseRevoke']],
    [(client: QuorateClient) => client.createLease({ ttlSeconds: 60, id: 1n }), ['LeaseGrant']],
  ] as const) {
    const { client, a, learn, after, pass } = start(context);
    if (methods[0] !== 'Open') await learn();
    a.isSilent = true;
    assert.notEqual(await after(400, call(client)), 'waits');
    a.wake();
    await pass(0);
    assert.deepEqual(a.methods, methods);
  }
});

test('the first login is copied only if its member does not even accept the connection', async (context) => {
  for (const isReady of [true, false]) {
    const { client, a, after, pass } = start(context, { user: { name: 'ada', password: 'secret' } });
    Object.assign(a, { isSilent: true, isReady });
    assert.equal(await after(400, client.get('k')), isReady ? 'waits' : null);
    a.wake();
    await pass(0);
    assert.equal(a.methods.includes('Authenticate'), isReady);
  }
});

test('a pause of the client makes no member overdue', async (context) => {
  const { client, clock, a, b, learn, after } = start(context);
  await learn();
  a.isSilent = true;
  const read = client.get('k');
  clock.advance(10_000);
  assert.equal(await after(0, read), 'waits');
  assert.deepEqual(b.methods, []);
});

test('watches leave a member whose silence is proven', async (context) => {
  const { client, a, b, c, learn, after } = start(context);
  await learn();
  const watch = client.watch('k');
  await after(0, watch[Symbol.asyncIterator]().next());
  assert.deepEqual(b.streams, ['Watch']);
  b.isSilent = true;
  await after(120, Promise.all([1, 2, 3].map(() => client.get('k', { serializable: true }))));
  assert.deepEqual([b.streams, [...a.streams, ...c.streams]], [[], ['Watch']]);
  await watch[Symbol.asyncDispose]();
});

test('after one write has waited for a silent voter, the next ones go to the leader at once', async (context) => {
  const { client, a, after } = start(context);
  await after(0, client.set('k', 'v'));
  const slow = client.set('k', 'v');
  assert.equal(await after(180, slow), 'waits');
  assert.equal(await after(20, slow), undefined);
  assert.equal(await after(0, client.set('k', 'v')), undefined);
  assert.equal(a.streamed, 1);
});

test('a client logs in at the member that refuses the tokens of the others', async (context) => {
  const { client, a, b, after } = start(context, { user: { name: 'ada', password: 'secret' } });
  await after(0, client.get('k'));
  b.refusals.set('Status', refusal(grpcStatus.unauthenticated, 'etcdserver: invalid auth token'));
  a.seen = [];
  const unary = b.unary.bind(b);
  b.unary = async (attempt) => {
    if (nameOf(attempt.path) === 'Authenticate') b.refusals.clear();
    return unary(attempt);
  };
  await after(0, client.status('b:1'));
  assert.deepEqual(a.methods, ['Authenticate']);
  assert.deepEqual(b.methods, ['Status', 'Status', 'Authenticate', 'Status']);
});
