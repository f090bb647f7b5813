import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { grpcStatus, localStatus } from '@quorate/grpc/client';
import { authService, expiringService, healthService, sessionsService } from '@quorate/protocol';
import { QuorateClient, type QuorateClientOptions } from '../index.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import {
  type Connection,
  failedStream,
  type MessageStream,
  type UnaryAttempt,
  type UnaryResult,
} from '../transport/connection.ts';
import { refusalOf, toFailure } from '../transport/transport-failure.ts';
import { tickMs } from './hedge-limits.ts';
import { probeRequest } from './probe.ts';

/** What a member answers. Null if it does not. */
type Member = (attempt: UnaryAttempt) => UnaryResult | null;

const late = toFailure(localStatus(grpcStatus.deadlineExceeded, 'late'));
const isProbe = ({ body }: UnaryAttempt): boolean => Buffer.compare(body, probeRequest()) === 0;
const refuses = (code: number, text: string) => (): UnaryResult & { ok: false } => ({
  ok: false,
  failure: refusalOf({ code, message: `etcdserver: ${text}`, mayHaveEffect: false }),
});
const hung: Member = () => null;
const cutOff = refuses(grpcStatus.unavailable, 'no leader');
const learner = refuses(grpcStatus.failedPrecondition, 'rpc not supported for learner');
const tokenEnded = refuses(grpcStatus.unauthenticated, 'invalid auth token');
const healthy: Member = ({ path }) => {
  const { response } =
    [sessionsService.methods.open, healthService.methods.check].find((method) => method.path === path) ?? {};
  const fields = { session: 1n, status: 1 } as const;
  return { ok: true, body: response?.encode(response.create(fields)).finish() ?? new Uint8Array() };
};

/** A member that passes the health check, refuses the token, and answers logins like `atLogin`. */
const withoutToken =
  (atLogin: Member): Member =>
  (attempt) => {
    if (attempt.path === authService.methods.authenticate.path) return atLogin(attempt);
    return attempt.path === healthService.methods.check.path ? healthy(attempt) : tokenEnded();
  };
const user = { name: 'ada', password: 'secret' };

/** A connection through a balancer. Its streams never answer. */
class Link implements Connection {
  readonly isReplaceable = true;
  spreadsCalls = false;
  isReady = true;
  member: Member;
  readonly seen: UnaryAttempt[] = [];
  streams = 0;
  readonly #clock: ManualClock;
  readonly #ends: (() => void)[] = [];

  constructor(member: Member, clock: ManualClock) {
    this.member = member;
    this.#clock = clock;
  }

  async connect(): Promise<'ready'> {
    return 'ready';
  }

  unary(attempt: UnaryAttempt): Promise<UnaryResult> {
    if (!isProbe(attempt)) this.seen.push(attempt);
    return new Promise((resolve) => {
      const result = this.member(attempt);
      if (result !== null) return resolve(result);
      const end = (): void => resolve({ ok: false, failure: late });
      this.#ends.push(end);
      this.#clock.setTimer(attempt.timeoutMs, end);
    });
  }

  openStream(): MessageStream {
    const { promise, resolve } = Promise.withResolvers<null>();
    this.streams += 1;
    this.#ends.push(() => resolve(null));
    return {
      ...failedStream(late),
      cancel: () => resolve(null),
      // eslint-disable-next-line require-yield -- there is nothing to receive
      async *messages() {
        return await promise;
      },
    };
  }

  forgetFailure(): void {
    // Connecting never fails.
  }

  close(): void {
    this.isReady = false;
    for (const end of this.#ends) end();
  }
}

/** A client with a session at one address. New connections lead to `balancer.next`. */
async function start(context: TestContext, options: Partial<QuorateClientOptions> = {}) {
  const clock = new ManualClock();
  const balancer = { next: healthy };
  const links: Link[] = [];
  const connect = (): Link => links[links.push(new Link(balancer.next, clock)) - 1] as Link;
  const client = new QuorateClient({
    endpoints: 'balancer:1',
    clock,
    random: () => 0.5,
    connect,
    ...options,
  });
  context.after(async () => {
    for (const link of links) link.member = healthy;
    await client.close();
    assert.ok(links.every(({ isReady }) => !isReady));
  });
  /** What has become of a call after this time. */
  const after = async (ms: number, call?: Promise<unknown>): Promise<string> => {
    let state = 'waits';
    call?.then(
      () => (state = 'served'),
      (error: unknown) => (state = String(error)),
    );
    for (let passedMs = 0; passedMs < ms; passedMs += tickMs) {
      clock.advance(tickMs);
      await nextTurn();
    }
    return state;
  };
  await client.put('k', '');
  const first = links[0] as Link;
  first.seen.length = 0;
  return { client, balancer, links, first, after };
}

test('writes leave a useless connection with their ids and in their order', async (context) => {
  for (const member of [hung, cutOff, learner]) {
    const { client, links, first, after } = await start(context);
    first.member = member;
    assert.equal(await after(1_000, Promise.all([client.put('k', ''), client.delete('k')])), 'served');
    const sequence = first.seen[0]?.session?.sequence ?? NaN;
    assert.deepEqual(
      links[1]?.seen.map(({ session }) => session?.sequence),
      [sequence, sequence + 1],
    );
    await after(5_000);
    assert.deepEqual(
      links.map(({ isReady }) => isReady),
      [false, true],
    );
  }
});

test('a client with a namespace probes a key in it, because its user may have no other', async (context) => {
  const { client, first, after } = await start(context);
  const bodies: Uint8Array[] = [];
  first.member = ({ body }) => {
    bodies.push(body);
    return null;
  };
  assert.equal(await after(1_000, client.namespace('a/').put('k', '')), 'served');
  const probes = (key: string): boolean =>
    bodies.some((body) => Buffer.compare(body, probeRequest(Buffer.from(key))) === 0);
  assert.deepEqual([probes('a/health'), probes('health')], [true, false]);
});

test('an outage costs few connections, and a waiting call is served when the address leads to a healthy member', async (context) => {
  for (const member of [hung, cutOff]) {
    const { client, balancer, links, first, after } = await start(context, { timeoutMs: 60_000 });
    first.member = balancer.next = member;
    const calls = Promise.all(Array.from({ length: 20 }, () => client.get('k')));
    assert.equal(await after(10_000, calls), 'waits');
    assert.ok(links.length <= 16, `${links.length} connections`);
    assert.ok(links.filter(({ isReady }) => isReady).length <= 2);
    assert.ok(links.slice(1).every(({ seen }) => seen.length === 0));
    balancer.next = healthy;
    assert.equal(await after(1_500, calls), 'served');
  }
});

test('a slow request to a member that serves is neither copied nor a reason to connect', async (context) => {
  const { client, links, first, after } = await start(context);
  first.member = (attempt) => (isProbe(attempt) ? healthy(attempt) : null);
  assert.equal(await after(3_000, client.get('k')), 'waits');
  assert.deepEqual([links.length, first.seen.length], [1, 1]);
});

test('a call that cannot be copied goes on at a replaced connection', async (context) => {
  const { client, first, after } = await start(context);
  first.member = hung;
  const compaction = client.compact(1);
  assert.equal(await after(1_000, client.get('k')), 'served');
  assert.equal(await after(1_000, compaction), 'waits');
});

test('a connection is replaced also if the user may not read the key of the probe, or has no token', async (context) => {
  for (const text of ['permission denied', 'invalid auth token']) {
    const { client, balancer, first, after } = await start(context);
    first.member = hung;
    balancer.next = (attempt) =>
      (isProbe(attempt) ? refuses(grpcStatus.permissionDenied, text) : healthy)(attempt);
    assert.equal(await after(1_000, client.get('k')), 'served');
  }
});

test('a watch whose token has ended leaves a member that is alive but cannot serve', async (context) => {
  for (const refusal of [learner, cutOff]) {
    const { client, links, first, after } = await start(context, { user });
    first.member = withoutToken(refusal);
    first.openStream = () => failedStream(refusal().failure);
    await after(500, client.watch('k')[Symbol.asyncIterator]().next());
    assert.equal(links[1]?.streams, 1);
  }
});

test('a login leaves a member that is alive but cannot serve, and stays at a slow one', async (context) => {
  for (const atLogin of [learner, cutOff, hung]) {
    const { client, links, first, after } = await start(context, { user });
    first.member = withoutToken(atLogin);
    const state = await after(1_500, client.get('k'));
    assert.deepEqual([state, links.length], atLogin === hung ? ['waits', 1] : ['served', 2]);
  }
});

test('calls are served while a proxy gives some of them to a hung member', async (context) => {
  const { client, first, after } = await start(context);
  first.spreadsCalls = true;
  first.member = (attempt) => (isProbe(attempt) || first.seen.length % 2 === 0 ? healthy(attempt) : null);
  for (let count = 0; count < 12; count++) assert.equal(await after(1_200, client.members()), 'served');
});

test('expiring puts to one key pass a proxy one at a time', async (context) => {
  const { client, first, after } = await start(context);
  const put = (): Promise<unknown> => client.put('k', '', { ttlSeconds: 60 });
  await put();
  Object.assign(first, { spreadsCalls: true, member: hung, seen: [] });
  await after(60, Promise.all([put(), put()]));
  assert.deepEqual(
    first.seen.map(({ path }) => path),
    [expiringService.methods.put.path],
  );
});

test('a silent watch moves to a new stream or connection without any call', async (context) => {
  for (const spreadsCalls of [true, false]) {
    const { client, links, first, after } = await start(context);
    Object.assign(first, { spreadsCalls, member: spreadsCalls ? healthy : hung });
    await after(1_300, client.watch('k')[Symbol.asyncIterator]().next());
    assert.deepEqual(
      links.map(({ streams }) => streams),
      spreadsCalls ? [2] : [1, 1],
    );
  }
});
