import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiError, type IncomingCall, ReadyGate, StreamContext } from '@quorate/api';
import {
  healthService,
  kvService,
  maintenanceService,
  PutRequest,
  type StatusResponse,
  WatchCreateRequest,
  WatchRequest,
  versionsService,
  watchService,
} from '@quorate/protocol';
import { ManualClock } from '@quorate/replica/testing';
import { TestFrontend } from '../testing/test-frontend.ts';

const notReady =
  'unavailable: quorate: the member has not caught up with its cluster yet; retry, or use another member';
const noLeader = 'unavailable: etcdserver: no leader';
const hasleader = { hasleader: 'true' };
const own = { 'user-agent': 'quorate-client' };
const put = PutRequest.create({ key: Buffer.from('a') });

type Fields = Readonly<Record<string, string>>;

function incoming(
  fields: Fields,
  timeoutMs: number | null,
  signal = new AbortController().signal,
): IncomingCall {
  return { timeoutMs, signal, connection: {}, metadata: (name) => fields[name] ?? null };
}

/** What has become of a call so far. */
function follow(work: Promise<unknown>): { state: string } {
  const followed = { state: 'waits' };
  void work.then(
    () => (followed.state = 'ok'),
    (error: unknown) => {
      followed.state = error instanceof ApiError ? `${error.status}: ${error.message}` : String(error);
    },
  );
  return followed;
}

/** A member that is not ready: a voter without a leader, or a voter-to-be with one. */
async function setUp(kind: 'starts' | 'joins') {
  const clock = new ManualClock();
  const frontend = await TestFrontend.starting(clock);
  const { member, clients } = frontend;
  if (kind === 'starts') member.leader = null;
  else Object.assign(member, { votes: false, becomesVoter: true });
  const call = async (path: string, request: object, from: IncomingCall): Promise<unknown> => {
    const method = clients.api.methods.get(path);
    assert.ok(method?.kind === 'unary');
    return method.call(request, from);
  };
  return {
    clock,
    member,
    clients,
    call,
    put: (fields: Fields, timeoutMs: number | null) =>
      follow(call(kvService.methods.put.path, put, incoming(fields, timeoutMs))),
    status: (fields: Fields) =>
      follow(call(maintenanceService.methods.status.path, {}, incoming(fields, 60_000))),
    watch(fields: Fields) {
      const method = clients.api.methods.get(watchService.methods.watch.path);
      assert.ok(method?.kind === 'bidi-stream');
      const createRequest = WatchCreateRequest.create({ key: put.key });
      const requests = (async function* () {
        yield [WatchRequest.encode({ requestUnion: { $case: 'createRequest', createRequest } }).finish()];
      })();
      return follow(method.invoke(requests, incoming(fields, null))[Symbol.asyncIterator]().next());
    },
    async getReady(): Promise<void> {
      Object.assign(member, { leader: member.id, votes: true });
      clients.api.caughtUp();
      await clock.advance(1);
    },
    [Symbol.asyncDispose]: async () => frontend[Symbol.asyncDispose](),
  };
}

function states(...calls: readonly { readonly state: string }[]): readonly string[] {
  return calls.map(({ state }) => state);
}

for (const kind of ['starts', 'joins'] as const) {
  test(`a member that ${kind} serves calls and streams when it is ready`, async () => {
    await using api = await setUp(kind);
    const calls = [api.put({}, null), api.put(hasleader, 60_000), api.watch({})];
    await api.clock.advance(6_000);
    calls.push(api.watch(hasleader));
    await api.clock.advance(50);
    assert.deepEqual(states(...calls), ['waits', 'waits', 'waits', 'waits']);
    await api.getReady();
    assert.deepEqual(states(...calls), ['ok', 'ok', 'ok', 'ok']);
  });

  test(`a member that ${kind} keeps deadlines, and never tells a stream that it has no leader`, async () => {
    await using api = await setUp(kind);
    const late = kind === 'starts' ? noLeader : notReady;
    const calls = [api.put({}, 2_000), api.put({}, null), api.watch(hasleader)];
    const patient = [api.put({}, 60_000), api.watch({})];
    await api.clock.advance(1_900);
    assert.deepEqual(states(...calls), [late, 'waits', notReady], 'a short lease must find another member');
    await api.clock.advance(30_000);
    assert.deepEqual(states(...calls, ...patient), [late, late, notReady, 'waits', 'waits']);
    const readyMs = api.clock.monotonicMs();
    await api.getReady();
    assert.deepEqual(states(...patient), ['ok', 'ok']);
    const deadlines = api.member.proposals.map(({ call }) => call.deadlineMs);
    assert.deepEqual(
      deadlines,
      [readyMs + 7_000],
      'only the put that has waited is made, with its usual time',
    );
  });

  test(`a member that ${kind} answers health, diagnosis and Quorate's client at once`, async () => {
    await using api = await setUp(kind);
    const health = follow(api.call(healthService.methods.check.path, { service: '' }, incoming({}, null)));
    const versions = follow(
      api.call(versionsService.methods.get.path, { linearizable: false }, incoming({}, null)),
    );
    const calls = [health, versions, api.status(own), api.status({}), api.watch({ ...own, ...hasleader })];
    await api.clock.advance(1);
    const learner = 'failed-precondition: etcdserver: rpc not supported for learner';
    assert.deepEqual(
      states(...calls),
      kind === 'starts' ? ['ok', 'ok', 'ok', 'ok', noLeader] : ['ok', 'ok', 'ok', 'waits', learner],
    );
  });
}

test('a member that does not know its cluster yet reports that it has no vote', async () => {
  await using api = await setUp('joins');
  const status = api.member.status();
  const configuration = { ...status.configuration, voters: [], learners: [], addresses: [] };
  api.member.status = () => ({ ...status, configuration });
  const answer = await api.call(maintenanceService.methods.status.path, {}, incoming(own, null));
  assert.equal((answer as StatusResponse).isLearner, true);
});

test('an isolated member refuses at once, and a stopping one ends the waits', async () => {
  await using api = await setUp('starts');
  const waiting = [api.put({}, 60_000), api.watch({})];
  api.member.isIsolated = true;
  const refused = api.put({}, 60_000);
  await api.clock.outcome(api.clients.drain(api.clock));
  await api.clock.advance(1);
  const stopped = 'unavailable: etcdserver: server stopped';
  assert.deepEqual(states(...waiting, refused), [stopped, stopped, 'data-loss: etcdserver: corrupt cluster']);
});

test('a stream waits for a minute at most', async () => {
  await using api = await setUp('starts');
  const watch = api.watch({});
  await api.clock.advance(59_000);
  assert.equal(watch.state, 'waits');
  await api.clock.advance(2_000);
  assert.equal(watch.state, notReady);
});

test('waits end when the member becomes isolated, and new ones begin when the alarm is cleared', async () => {
  await using api = await setUp('joins');
  const waiting = [api.put({}, 60_000), api.watch({}), api.status({})];
  await api.clock.advance(5_000);
  Object.assign(api.member, { isIsolated: true, votes: true });
  await api.clock.advance(1_000);
  const corrupt = 'data-loss: etcdserver: corrupt cluster';
  assert.deepEqual(states(...waiting), [corrupt, corrupt, 'ok']);
  api.member.isIsolated = false;
  const later = api.watch({});
  await api.clock.advance(1_000);
  assert.equal(later.state, 'waits');
});

test('a new watch outlasts a short election at a member that is ready, but not a long one', async () => {
  await using api = await setUp('starts');
  await api.getReady();
  api.member.leader = null;
  const early = [api.watch(hasleader), api.watch({ ...own, ...hasleader }), api.watch({})];
  await api.clock.advance(500);
  assert.deepEqual(states(...early), ['waits', noLeader, 'ok']);
  api.member.leader = api.member.id;
  await api.clock.advance(200);
  assert.equal(early[0]?.state, 'ok');
  api.member.leader = null;
  const late = api.watch(hasleader);
  await api.clock.advance(1_200);
  assert.equal(late.state, noLeader);
});

test('a probe does not wait long for a member that is not ready', async () => {
  const clock = new ManualClock();
  await using frontend = await TestFrontend.starting(clock);
  const timeoutsMs: number[] = [];
  const linearize = frontend.member.linearize.bind(frontend.member);
  frontend.member.linearize = async (call) => {
    timeoutsMs.push(call.deadlineMs - clock.monotonicMs());
    return linearize(call);
  };
  await (await fetch(`${frontend.url}/readyz`)).text();
  frontend.clients.api.caughtUp();
  await (await fetch(`${frontend.url}/readyz`)).text();
  assert.deepEqual(timeoutsMs, [250, 7_000]);
});

test('only so many wait, and a client that gives up makes room', async () => {
  await using api = await setUp('starts');
  const { clock, member } = api;
  const gate = new ReadyGate({ member, clock, waitingMax: 1 });
  const times = { timeoutMaxMs: 7_000, answerReserveMs: 0 };
  const wait = (signal?: AbortSignal) =>
    follow(gate.passStream(new StreamContext(incoming({}, null, signal), clock, times)));
  const leaving = new AbortController();
  const [first, second] = [wait(leaving.signal), wait()];
  leaving.abort();
  await clock.advance(1);
  const third = wait();
  gate.open();
  await clock.advance(1);
  assert.match(first.state, /^cancelled/);
  assert.deepEqual(states(second, third), [notReady, 'ok']);
});
