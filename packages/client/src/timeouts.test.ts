/** The clock of these clients stands still, so only the wait under test can end a call, however slow the machine is. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { grpcStatus } from '@quorate/grpc/client';
import { OperationMethod } from '@quorate/protocol';
import type { QuorateClientOptions } from './client-options.ts';
import { ManualClock } from './testing/manual-clock.ts';
import { SharedApi } from './testing/shared-api.ts';
import { startClient } from './testing/start-client.ts';
import type { MessageStream } from './transport/connection.ts';
import { OperationStream } from './transport/operation-stream.ts';

const patient = { timeoutMs: 600_000 };
const hurried = { timeoutMs: 20 };
const timedOut = {
  kind: 'status',
  code: grpcStatus.unavailable,
  details: 'etcdserver: request timed out',
} as const;

/** A client that is connected to all its members, which have no requests yet. */
async function start(context: TestContext, options: Partial<QuorateClientOptions> = {}) {
  const clock = new ManualClock();
  const all = { clock, retry: { retriesMax: 0 }, connectTimeoutMs: 600_000, ...patient, ...options };
  const { client, cluster } = await startClient(context, all, new SharedApi({ hasSessions: true }));
  for (const endpoint of cluster.endpoints) await client.status(endpoint);
  return { client, cluster, clock };
}

test('a timeout says that the member gave up', async (context) => {
  const { client, cluster } = await start(context);
  for (const member of cluster.members) member.always = timedOut;
  await assert.rejects(client.get('a'), { message: /^no answer from \S+ in time \(request timed out\)$/ });
});

test('the refusal of one member does not hide the wait for another', async (context) => {
  const { client, cluster } = await start(context);
  for (const member of cluster.members) member.always = timedOut;
  cluster.member(0).always = { kind: 'status', code: grpcStatus.unavailable, details: 'it stops' };
  const [first, , last] = cluster.endpoints;
  await assert.rejects(client.get('a'), {
    code: 'unavailable',
    endpoint: first,
    message: `${first} is not available: it stops; no answer from ${last} in time (request timed out)`,
  });
});

test('a timeout names the client session', async (context) => {
  const { client, cluster } = await start(context);
  for (const member of cluster.members) {
    member.faultyMethods = new Set(['Open']);
    member.always = timedOut;
  }
  const message = /^no answer from .*; the call waited for its client session$/;
  await assert.rejects(client.put('a', '1'), { code: 'deadline-exceeded', outcome: 'none', message });
});

test('a timeout names the login', async (context) => {
  const { client, cluster } = await start(context, { user: { name: 'ada', password: 'secret' } });
  for (const member of cluster.members) {
    member.faultyMethods = new Set(['Authenticate']);
    member.always = timedOut;
  }
  const message = /^no answer from .*; the call waited for the login$/;
  await assert.rejects(client.get('a'), { code: 'deadline-exceeded', message });
});

test('a timeout names the function for the password', async (context) => {
  const password = (): Promise<string> => Promise.withResolvers<string>().promise;
  const { client, clock } = await start(context, { user: { name: 'ada', password } });
  const reading = client.get('a', hurried);
  clock.advance(hurried.timeoutMs);
  const message = 'the login took too long: the function for the password has not returned';
  await assert.rejects(reading, { code: 'deadline-exceeded', message });
});

test('a lock says that it waited for the owner', async (context) => {
  const { client, cluster, clock } = await start(context);
  await client.lock('job', { ttlSeconds: 3_600 });
  const waiting = client.lock('job', { ttlSeconds: 3_600, waitMs: 20 });
  while (cluster.members.every(({ watches }) => watches.length === 0)) await nextTurn();
  clock.advance(20);
  const message = /; the call waited for the owner or an earlier candidate to leave$/;
  await assert.rejects(waiting, { code: 'deadline-exceeded', message });
});

test('an operation says whether it has left the client', async () => {
  const clock = new ManualClock();
  const never = Promise.withResolvers<void>().promise;
  const full: MessageStream = {
    send: () => undefined,
    room: () => never,
    end: () => undefined,
    setIdle: () => undefined,
    cancel: () => undefined,
    async *messages() {
      yield await never.then(() => new Uint8Array());
      return null;
    },
  };
  const askAlone = (): never => assert.fail('a request went alone');
  const stream = new OperationStream(
    { responseMaxBytes: 0, openOperations: () => full, askAlone, clock },
    null,
  );
  const ask = async (timeoutMs: number): Promise<string> => {
    const attempt = { path: '', body: new Uint8Array(1), timeoutMs, signal: undefined, session: null };
    const result = await stream.ask({ ...attempt, operation: OperationMethod.PUT });
    return result.ok ? 'answered' : result.failure.details;
  };
  const [unsent, sent] = [ask(1), ask(20)];
  clock.advance(1);
  await nextTurn();
  const held = ask(10);
  await nextTurn();
  clock.advance(20);
  assert.deepEqual(await Promise.all([unsent, sent, held]), [
    'no answer within 1 ms: the request was not sent, because this process was too busy',
    'no answer within 20 ms: the request was sent',
    'no answer within 10 ms: the request was not sent, because flow control held it back',
  ]);
});
