import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { grpcStatus } from '@quorate/grpc/client';
import { PutManyRequest } from '@quorate/protocol';
import { operation, QuorateClient, type QuorateClientOptions } from '../index.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { ScriptedVoters } from '../testing/scripted-voters.ts';
import type { UnaryAttempt, UnaryResult } from '../transport/connection.ts';
import { refusalOf } from '../transport/transport-failure.ts';
import { WriteOrder } from './write-order.ts';
import { WriteTicket } from './write-ticket.ts';

const refused: UnaryResult = {
  ok: false,
  failure: refusalOf({ code: grpcStatus.unavailable, message: 'stopping', mayHaveEffect: false }),
};

const lost: UnaryResult = {
  ok: false,
  failure: refusalOf({ code: grpcStatus.unavailable, message: 'the disk hangs', mayHaveEffect: true }),
};

const outOfOrder: UnaryResult = {
  ok: false,
  failure: refusalOf({
    code: grpcStatus.failedPrecondition,
    message: 'quorate: a predecessor of the write has not been executed',
    mayHaveEffect: false,
  }),
};

async function settle(): Promise<void> {
  for (let iteration = 0; iteration < 4; iteration += 1) await nextIteration();
}

/** A client whose writes stay in `open` until the test answers them. */
function start(context: TestContext, options: Partial<QuorateClientOptions> = {}, isChecked = false) {
  const [clock, voters] = [new ManualClock(), new ScriptedVoters()];
  const open: { name: string; answer: (result?: UnaryResult) => void }[] = [];
  const connect: QuorateClientOptions['connect'] = ({ address }, credentials) => {
    if (isChecked) Object.assign(credentials, { historyId: 1n });
    const connection = voters.connect(address);
    const unary = async (attempt: UnaryAttempt): Promise<UnaryResult> => {
      const { path, session } = attempt;
      if (session === null && attempt.operation === null) return connection.unary(attempt);
      const after = (session ?? PutManyRequest.decode(attempt.body)).predecessors?.sequences.join();
      const own = session === null ? 'batch' : `${path.split('/')[2]}@${session.sequence}`;
      const name = after === undefined ? own : `${own}<${after}`;
      const given = await new Promise<UnaryResult | undefined>((answer) => void open.push({ name, answer }));
      return given ?? (session === null ? connection.unary(attempt) : { ok: true, body: new Uint8Array() });
    };
    return { ...connection, unary };
  };
  const { endpoints } = voters;
  const client = new QuorateClient({
    endpoints,
    connect,
    clock,
    preferLeader: false,
    hedging: false,
    ...options,
  });
  /** Answers all requests, and returns those that were under way together. */
  const rounds = async (): Promise<string[]> => {
    const seen: string[] = [];
    for (await settle(); open.length > 0; await settle()) {
      seen.push(open.map(({ name }) => name).join(' '));
      for (const { answer } of open.splice(0)) answer();
    }
    return seen;
  };
  context.after(() => Promise.all([client.close(), rounds()]));
  return { client, clock, open, rounds };
}

test('a write waits for one of another kind to its key, and not for other keys', async (context) => {
  const { client, rounds } = start(context);
  void client.put('a', '');
  void client.transaction().then(operation.delete('a')).else(operation.put('a', '')).commit();
  void client.put('a', '', { ttlSeconds: 5 });
  await settle();
  void client.delete('b');
  assert.deepEqual(await rounds(), ['Put@1 DeleteRange@2', 'Txn@3', 'Put@4']);
});

test('the deletion of a range stands between the writes to its keys', async (context) => {
  const { client, rounds } = start(context);
  void client.put('a/1', '');
  await settle();
  void client.deleteRange({ prefix: 'a/' });
  void client.put('a/2', '');
  void client.deleteRange({ from: 'a/2' });
  void client.put('a', '');
  assert.deepEqual(await rounds(), ['Put@1 Put@2', 'DeleteRange@3', 'Put@4', 'DeleteRange@5']);
});

test('all puts that have waited for a hot key leave together', async (context) => {
  const { client, clock, rounds } = await startChecked(context);
  const reservation = Reflect.get(client, Symbol.for('quorate.reserve'))(['a']);
  for (let count = 0; count < 600; count += 1) void client.put('a', '');
  assert.equal(clock.pending, 1, 'they share a timer');
  reservation[Symbol.dispose]();
  assert.deepEqual(
    (await rounds()).map((round) => round.replaceAll(/<\S+/g, '')),
    ['batch batch batch'],
  );
  assert.equal(clock.pending, 0);
});

test('a write waits for the retry of the write before it', async (context) => {
  const { client, open, rounds } = start(context);
  void client.put('a', '');
  void client.delete('a');
  await settle();
  open.pop()?.answer(refused);
  assert.deepEqual(await rounds(), ['Put@1', 'DeleteRange@2']);
});

test('a retry that ends while it waits for the write before it keeps the unknown outcome of its attempt', async (context) => {
  for (const code of ['unknown-outcome', 'cancelled', 'client-closed']) {
    const { client, clock, open } = await startChecked(context);
    const controller = new AbortController();
    void Promise.allSettled([client.delete('a')]);
    const retried = client.delete('a', { timeoutMs: 1_000, signal: controller.signal });
    await settle();
    const [second] = open.splice(1);
    // The first write pauses after a round of the endpoints, so the second has nothing to follow.
    for (; open.length > 0; await settle()) open.pop()?.answer(refused);
    second.answer(lost);
    await settle();
    if (code === 'cancelled') controller.abort();
    else if (code === 'client-closed') void client.close();
    else clock.advance(1_000);
    await assert.rejects(retried, { code, outcome: 'unknown' });
  }
});

test('a write that is cancelled in a pause has an unknown outcome if any attempt had', async (context) => {
  const { client, open } = start(context);
  const controller = new AbortController();
  const written = client.delete('a', { signal: controller.signal });
  await settle();
  for (const result of [lost, refused, refused]) {
    open.splice(0)[0].answer(result);
    await settle();
  }
  assert.equal(open.length, 0, 'it pauses after a round of the endpoints');
  controller.abort();
  await assert.rejects(written, { code: 'cancelled', outcome: 'unknown' });
});

test('a write that waits ends without an effect: by its deadline, its signal, the limit, and close', async (context) => {
  const { client, clock, rounds } = start(context, { callsMax: 2, queuedCallsMax: 2 });
  const fails = (code: string, options = {}) =>
    assert.rejects(client.put('a', '', options), { code, outcome: 'none' });
  void client.put('a', '');
  await settle();
  const controller = new AbortController();
  const ended = [
    fails('deadline-exceeded', { timeoutMs: 10 }),
    fails('cancelled', { signal: controller.signal }),
  ];
  const closed = fails('client-closed');
  await fails('client-overloaded');
  controller.abort();
  clock.advance(10);
  await Promise.all(ended);
  void client.close();
  await closed;
  assert.deepEqual(await rounds(), ['Put@1']);
});

test('where the order is not checked, a write waits for the end of the write before it', async (context) => {
  const { client, rounds } = start(context);
  await Promise.all([client.delete('b'), rounds()]);
  for (let count = 0; count < 2; count += 1) void client.put('a', '');
  for (let count = 0; count < 2; count += 1) void client.delete('a');
  assert.deepEqual(await rounds(), ['Put@2', 'Put@3', 'DeleteRange@4', 'DeleteRange@5']);
});

test('the order holds if the caller fills the array of a key again', async (context) => {
  const { client, rounds } = start(context);
  const key = Buffer.from('a/1');
  void client.put(key, '');
  key.write('a/0');
  void client.deleteRange({ from: 'a/1', to: 'a/2' });
  void client.deleteRange({ from: key, to: 'a/2' });
  key.write('zzz');
  void client.delete('a/0');
  assert.deepEqual(await rounds(), ['Put@1', 'DeleteRange@2', 'DeleteRange@3', 'DeleteRange@4']);
});

test('many ranges are not all compared with each other, and keep their order', async (context) => {
  const { client, rounds } = start(context);
  const deleteRange = (number: number): void => void client.deleteRange({ prefix: `${number}/` });
  for (let number = 0; number < 128; number += 1) deleteRange(number);
  const { mock } = context.mock.method(WriteTicket.prototype, 'covers');
  for (const number of [128, 129, 129]) deleteRange(number);
  assert.equal(mock.callCount(), 0);
  mock.restore();
  assert.deepEqual(
    (await rounds()).map((round) => round.split(' ').length),
    [128, 2, 1],
  );
});

/** A client of a cluster that checks the order. It has its session, and has made one write. */
async function startChecked(context: TestContext, options: Partial<QuorateClientOptions> = {}) {
  const world = start(context, options, true);
  await Promise.all([world.client.delete('first'), world.rounds()]);
  return world;
}

test('where the cluster checks the order, writes of all kinds name their predecessors and travel together', async (context) => {
  const { client, rounds } = await startChecked(context);
  void client.put('a', '');
  await settle();
  void client.put('a', 'x'.repeat(300_000), { ttlSeconds: 5 });
  void client.delete('b');
  void client.transaction().then(operation.put('a', ''), operation.put('b', '')).commit();
  void client.expire('a', 5);
  await settle();
  void client.put('a', '');
  void client.put('c', '');
  void client.put('a', '');
  assert.deepEqual(await rounds(), ['Put@2 Put@3<2 DeleteRange@4 Txn@5<4,3 Txn@6<5 batch<6,0,7']);
});

test('a range names the writes in it, back to a range that contains it', async (context) => {
  const { client, rounds } = await startChecked(context);
  void client.delete('a/1');
  void client.deleteRange({ prefix: 'a' });
  void client.delete('a/2');
  void client.delete('b');
  void client.deleteRange({ prefix: 'a/' });
  void client.deleteRange({ from: 'a/2' });
  assert.deepEqual((await rounds())[0]?.replaceAll('DeleteRange', '').split(' '), [
    '@2',
    '@3<2',
    '@4<3',
    '@5',
    '@6<4,3',
    '@7<6,5,4,3',
  ]);
});

test('a put behind a range and a write to its key names both, so it is in no batch', async (context) => {
  const { client, rounds } = await startChecked(context);
  void client.delete('a/1');
  void client.deleteRange({ prefix: 'a/' });
  void client.put('a/1', '');
  void client.put('b', '');
  assert.deepEqual(await rounds(), ['DeleteRange@2 DeleteRange@3<2 Put@4<2,3 Put@5']);
});

test('a write waits for a predecessor in an earlier client session, which it cannot name', async (context) => {
  const { client, open, rounds } = await startChecked(context);
  const message = 'quorate: the session has ended, or never existed; open another one';
  const expired = refusalOf({ code: grpcStatus.failedPrecondition, message, mayHaveEffect: false });
  void client.delete('a');
  const controller = new AbortController();
  const renewed = client.delete('b', { signal: controller.signal });
  open.pop()?.answer({ ok: false, failure: expired });
  await settle();
  controller.abort();
  await assert.rejects(renewed, { code: 'cancelled' });
  void client.delete('c');
  void client.delete('a');
  assert.deepEqual(await rounds(), ['DeleteRange@2 DeleteRange@2', 'DeleteRange@3']);
});

test('a range waits if it has more predecessors than a member takes', async (context) => {
  const { client, rounds } = await startChecked(context);
  for (let number = 0; number < 129; number += 1) void client.delete(`a/${number}`);
  void client.deleteRange({ prefix: 'a/' });
  assert.equal((await rounds())[1], 'DeleteRange@131');
});

test('writes that were refused for their predecessor are sent again behind its retry', async (context) => {
  const { client, open, rounds } = await startChecked(context);
  const written = Promise.all([client.delete('a'), client.delete('a'), client.delete('a')]);
  const [first, second, third] = open.splice(0);
  second?.answer(outOfOrder);
  await settle();
  void client.delete('a');
  await settle();
  assert.equal(open.length, 0, 'a new write does not follow the third one, which will be refused');
  third?.answer(outOfOrder);
  await settle();
  first?.answer(refused);
  assert.deepEqual(await rounds(), ['DeleteRange@2 DeleteRange@3<2 DeleteRange@4<3 DeleteRange@5<4']);
  await written;
});

test('a retry names the write before one that has failed', async (context) => {
  const { client, open, rounds } = await startChecked(context);
  const denied = refusalOf({ code: grpcStatus.permissionDenied, message: 'no', mayHaveEffect: false });
  void client.delete('a');
  const failed = assert.rejects(client.delete('a'), { code: 'permission-denied' });
  void client.delete('a');
  const [first, second, third] = open.splice(0);
  second?.answer({ ok: false, failure: denied });
  third?.answer(outOfOrder);
  await settle();
  first?.answer(refused);
  assert.deepEqual(await rounds(), ['DeleteRange@2 DeleteRange@4<2']);
  await failed;
});

test('a write does not wait for a predecessor at a member that the client has left', async (context) => {
  const { client, open, rounds } = await startChecked(context);
  void client.delete('a');
  void client.delete('b');
  open.pop()?.answer(refused);
  await settle();
  void client.delete('a');
  assert.deepEqual(await rounds(), ['DeleteRange@2 DeleteRange@3 DeleteRange@4<2']);
});

test('an update reads only when the writes before it have ended', async (context) => {
  const { client, open } = await startChecked(context);
  void client.delete('a');
  const get = context.mock.method(client, 'get', () => Promise.reject(new Error('read')));
  const updated = assert.rejects(
    client.values('').update('a', () => 1),
    /read/,
  );
  await settle();
  assert.equal(get.mock.callCount(), 0);
  open.pop()?.answer();
  await updated;
});

test('orderWrites: false lets all writes travel together, without predecessors', async (context) => {
  const { client, rounds } = start(context, { orderWrites: false });
  await Promise.all([client.delete('first'), rounds()]);
  void client.put('a', '', { ttlSeconds: 5 });
  void client.deleteRange({ prefix: 'a' });
  void client.values('').put('a', 1);
  assert.deepEqual(await rounds(), ['Put@2 DeleteRange@3 Put@4']);
});

/** Counts how often the client goes from one key of a reservation to the next. */
function countSteps(context: TestContext): { steps: number } {
  const count = { steps: 0 };
  const reserve = Reflect.get(WriteOrder.prototype, 'reserve');
  context.mock.method(WriteOrder.prototype, 'reserve', function (this: WriteOrder, spans: []) {
    const offer = reserve.call(this, spans);
    for (let link = offer.ticket.links; link !== null; link = link.sibling) {
      for (const name of ['sibling', 'nextBehind'] as const) {
        const next = link[name];
        const get = (): typeof next => {
          count.steps += 1;
          return next;
        };
        Object.defineProperty(link, name, { get });
      }
    }
    return offer;
  });
  return count;
}

const chunks = 24;
const manyEntries = Array.from({ length: chunks * 128 }, (_, number) => [`a/${number}`, ''] as const);
const putChunks = (client: QuorateClient): Promise<unknown> => client.putMany(manyEntries, { chunked: true });
const laterWrites: Record<string, (client: QuorateClient) => Promise<unknown>> = {
  'a deletion of its first key': (client) => client.delete('a/0'),
  'a deletion of its range': (client) => client.deleteRange({ prefix: 'a/' }),
  'another one with the same keys': putChunks,
};

for (const isChecked of [false, true]) {
  for (const [name, write] of Object.entries(laterWrites)) {
    test(`a chunked putMany takes a few steps for each key while ${name} waits, ${isChecked ? 'checked' : 'unchecked'}`, async (context) => {
      const { client, rounds } = start(context, {}, isChecked);
      await Promise.all([client.delete('first'), rounds()]);
      const count = countSteps(context);
      const [seen] = await Promise.all([rounds(), client.delete('a/1'), putChunks(client), write(client)]);
      const requests = seen.flatMap((round) => round.split(' '));
      assert.equal(requests.length, 1 + chunks + (write === putChunks ? chunks : 1));
      assert(requests.slice(1, 1 + chunks).every((request) => request.startsWith('Txn')));
      assert.deepEqual(seen.slice(-chunks), requests.slice(-chunks), 'nothing travels with the later chunks');
      const stepsPerKey = count.steps / manyEntries.length;
      assert(stepsPerKey < 12, `${stepsPerKey} steps for each key`);
    });
  }
}
