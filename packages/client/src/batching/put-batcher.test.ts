import assert from 'node:assert/strict';
import { test } from 'node:test';
import { grpcStatus } from '@quorate/grpc/client';
import {
  DeleteRangeResponse,
  kvService,
  OperationMethod,
  PutManyRequest,
  PutManyResponse,
  PutRequest,
  PutResponse,
  RangeResponse,
  sessionsService,
} from '@quorate/protocol';
import type { Connection, UnaryAttempt, UnaryResult } from '../transport/connection.ts';
import type { PutResult } from '../keys/operation.ts';
import { QuorateClient, type QuorateClientOptions } from '../index.ts';
import { QuorateError } from '../quorate-error.ts';
import { refusalOf } from '../transport/transport-failure.ts';

const header = { clusterId: 1n, memberId: 2n, revision: 0, raftTerm: 3, historyId: 1n };
const sessionEnded = 'quorate: the session has ended, or never existed; open another one';
const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const answer = (body: Uint8Array): UnaryResult => ({ ok: true, body });

function refusal(code: number, message: string, mayHaveEffect = false): UnaryResult {
  return { ok: false, failure: refusalOf({ code, message, mayHaveEffect }) };
}

function response(fields: Partial<PutManyResponse>): UnaryResult {
  return answer(PutManyResponse.encode(PutManyResponse.create({ header, ...fields })).finish());
}

/** A member that answers a PUT_MANY as it is told. Its puts get revisions from 10 on, and a put alone gets 1. */
class Member implements Connection {
  readonly isReady = true;
  readonly takesPutMany = true;
  /** The requests since the session was opened: the keys of puts, each with its sequence. */
  readonly seen: string[] = [];
  /** The puts that came alone. */
  readonly alone: PutRequest[] = [];
  readonly batches: PutManyRequest[] = [];
  /** The nonces of the puts that came alone. */
  readonly nonces: number[] = [];
  answerMany = ({ keys }: PutManyRequest): UnaryResult =>
    response({ revisions: keys.map((_, at) => 10 + at) });
  answerOne = (): UnaryResult =>
    answer(PutResponse.encode(PutResponse.create({ header: { ...header, revision: 1 } })).finish());
  #sessions = 0n;

  async connect(): Promise<'ready'> {
    return 'ready';
  }

  forgetFailure(): void {
    // It never fails.
  }

  openStream(): never {
    assert.fail('a stream was opened');
  }

  close(): void {
    // It holds nothing.
  }

  async unary({ path, operation, body, session }: UnaryAttempt): Promise<UnaryResult> {
    if (operation === OperationMethod.PUT_MANY) {
      const request = PutManyRequest.decode(body);
      this.batches.push(request);
      this.seen.push(request.keys.map((key, at) => `${textOf(key)}${request.sequences[at]}`).join(' '));
      return this.answerMany(request);
    }
    if (path === kvService.methods.put.path) {
      this.seen.push(`${textOf(PutRequest.decode(body).key)}${session?.sequence}`);
      this.alone.push(PutRequest.decode(body));
      this.nonces.push(session?.nonce ?? -1);
      return this.answerOne();
    }
    if (path === kvService.methods.deleteRange.path) {
      this.seen.push('delete');
      return answer(DeleteRangeResponse.encode(DeleteRangeResponse.create()).finish());
    }
    if (path !== sessionsService.methods.open.path)
      return answer(RangeResponse.encode(RangeResponse.create()).finish());
    const { response: opened } = sessionsService.methods.open;
    this.#sessions += 1n;
    return answer(opened.encode(opened.create({ header, session: this.#sessions })).finish());
  }
}

/** A client whose session is open, and has had one write. */
async function start(options: Partial<QuorateClientOptions> = {}) {
  const member = new Member();
  const client = new QuorateClient({
    endpoints: '127.0.0.1:1',
    timeoutMs: 600_000,
    connect: () => member,
    ...options,
  });
  await client.delete('first');
  member.seen.length = 0;
  const putAll = (...keys: string[]) => outcomesOf(keys.map((key) => client.put(key, 'v')));
  // It does not end while a call has kept its slot.
  return { member, client, putAll, [Symbol.asyncDispose]: () => client.close() };
}

/** The revision of each put, or the code and the outcome of its error. */
async function outcomesOf(puts: readonly Promise<PutResult>[]): Promise<readonly (number | string)[]> {
  return (await Promise.allSettled(puts)).map((result) => {
    if (result.status === 'fulfilled') return result.value.revision;
    const error: unknown = result.reason;
    return error instanceof QuorateError ? `${error.code}, ${error.outcome}` : String(error);
  });
}

test('the plain puts of a turn travel as one operation, also beside reads', async () => {
  await using world = await start({ random: () => 0.5 });
  const { client, member } = world;
  const [a, read, b] = [client.put('a', '1'), client.get('x'), client.put('b', '2')];
  assert.deepEqual(await Promise.all([a, read, b]), [
    { revision: 10, previous: null, lease: 0n },
    null,
    { revision: 11, previous: null, lease: 0n },
  ]);
  const [keys, values] = ['ab', '12'].map((text) =>
    Array.from(Buffer.from(text), (byte) => Uint8Array.of(byte)),
  );
  const nonces = [2 ** 30, 2 ** 30];
  assert.deepEqual(member.batches, [
    { session: 1n, firstIncomplete: 2, keys, values, sequences: [2, 3], nonces, predecessors: undefined },
  ]);
  await world.putAll('c', 'd');
  assert.equal(member.batches[1]?.firstIncomplete, 4, 'the cluster may forget the answers');
});

test('a put is a call of its own if it is alone, large, has options, or has much less time', async () => {
  await using world = await start();
  const { client, member } = world;
  await world.putAll('a');
  const { signal } = new AbortController();
  for (const options of [
    { lease: 1n },
    { previous: true },
    { keepLease: true },
    { signal },
    { timeoutMs: 300_000 },
  ]) {
    await Promise.all([client.put('a', 'v'), client.put('b', 'v', options)]);
  }
  await Promise.all([client.put('a', 'v'), client.put('b', new Uint8Array(100_000))]);
  assert.deepEqual([member.seen.length, member.batches.length], [13, 0]);
});

test('a put that leaves its batch keeps its key and value, whatever their lengths', async () => {
  await using world = await start();
  const { client, member } = world;
  const puts = [0, 1, 127, 128, 20_000].flatMap((length) => [
    PutRequest.create({ key: new Uint8Array(length).fill(26), value: Uint8Array.of(34) }),
    PutRequest.create({ key: Uint8Array.of(26), value: new Uint8Array(length).fill(34) }),
  ]);
  for (const { key, value } of puts) await client.put(key, value);
  assert.deepEqual(member.alone.splice(0), puts);
  member.answerMany = () => refusal(grpcStatus.invalidArgument, 'no');
  await Promise.all(puts.map(({ key, value }) => client.put(key, value)));
  assert.deepEqual([member.batches.length, member.alone], [1, puts]);
});

test('batches grow to half of the calls in flight, up to a limit, and shrink again', async () => {
  await using world = await start({ callsMax: 3000 });
  const { answerMany } = world.member;
  world.member.answerMany = (request) => new Promise((resolve) => setImmediate(resolve, answerMany(request)));
  const sizesOf = async (count: number) => {
    await world.putAll(...Array.from({ length: count }, (_, at) => `key${at}`));
    return world.member.batches.splice(0).map(({ keys }) => keys.length);
  };
  assert.deepEqual(await sizesOf(1000), [256, 256, 256, 232]);
  assert.deepEqual(await sizesOf(1000), [500, 500]);
  assert.equal(Math.max(...(await sizesOf(3000)), ...(await sizesOf(3000))), 1024);
  await sizesOf(2);
  assert.deepEqual(await sizesOf(300), [256, 44]);
});

test('writes leave in the order in which they were made', async () => {
  await using world = await start();
  const { client, member } = world;
  await Promise.all([world.putAll('a', 'b'), client.delete('a'), world.putAll('c', 'd')]);
  assert.deepEqual(member.seen.splice(0), ['a2', 'b3', 'delete', 'c5 d6']);
  await Promise.all([world.putAll('a', 'b'), client.remove('a')]);
  assert.deepEqual(member.seen, ['a7', 'b8', 'delete']);
});

test('a batch leaves at once when it is full, and has a limit of bytes', async () => {
  await using world = await start();
  const { client, member } = world;
  const sizes = (): number[] => member.batches.splice(0).map(({ keys }) => keys.length);
  const small = world.putAll(...Array.from({ length: 400 }, () => 'k'));
  assert.deepEqual(sizes(), [256]);
  await small;
  assert.deepEqual(sizes(), [144]);
  await Promise.all(Array.from({ length: 12 }, () => client.put('k', new Uint8Array(16_000))));
  assert.deepEqual(sizes(), [8, 4]);
});

test('puts that have waited for a slot travel together, with the bytes that they had', async () => {
  await using world = await start({ callsMax: 2, queuedCallsMax: 2 });
  const bytes = new Uint8Array(1);
  const puts = [97, 98, 99, 100, 101].map((byte) => world.client.put(bytes.fill(byte), bytes));
  assert.deepEqual(await outcomesOf(puts), [10, 11, 10, 11, 'client-overloaded, none']);
  assert.deepEqual(world.member.seen, ['a2 b3', 'c4 d5']);
  assert.deepEqual(
    world.member.batches.flatMap(({ values }) => values.map(textOf)),
    ['a', 'b', 'c', 'd'],
  );
});

test('a put that fails does not affect the others', async () => {
  await using world = await start();
  const failure = { code: grpcStatus.failedPrecondition, message: 'no', mayHaveEffect: false };
  world.member.answerMany = () => response({ revisions: [10, 0, 11], failures: [{ place: 1, failure }] });
  assert.deepEqual(await world.putAll('a', 'b', 'c'), [10, 'failed-precondition, none', 11]);
  assert.deepEqual(world.member.seen, ['a2 b3 c4']);
});

test('puts of a session that has ended are made in another one', async () => {
  await using world = await start();
  const failure = { code: grpcStatus.failedPrecondition, message: sessionEnded, mayHaveEffect: false };
  const failures = [0, 1].map((place) => ({ place, failure }));
  world.member.answerMany = () => response({ revisions: [0, 0], failures });
  assert.deepEqual(await world.putAll('a', 'b'), [1, 1]);
  assert.match(world.member.seen.join(', '), /^a2 b3, [ab][12], [ab][12]$/);
});

test('a batch has the puts of one session, also if another one is opened while it waits', async () => {
  await using world = await start();
  const { client, member } = world;
  const { answerOne } = member;
  member.answerOne = () => {
    member.answerOne = answerOne;
    return refusal(grpcStatus.failedPrecondition, sessionEnded);
  };
  const alone = client.put('x', 'v', { previous: true });
  const early = world.putAll('a', 'b');
  // The member answers within this turn.
  for (let step = 0; step < 1_000; step += 1) await Promise.resolve();
  await Promise.all([alone, early, world.putAll('c', 'd')]);
  const batches = member.batches.map(({ session, keys }) => [session, ...keys.map(textOf)]);
  assert.deepEqual(batches, [
    [1n, 'a', 'b'],
    [2n, 'c', 'd'],
  ]);
});

test('puts that are refused together, perhaps for one of them, are sent again one by one', async () => {
  for (const code of [grpcStatus.invalidArgument, grpcStatus.permissionDenied, grpcStatus.unimplemented]) {
    await using world = await start({ retry: { retriesMax: 0 } });
    world.member.answerMany = () => refusal(code, 'no');
    assert.deepEqual(await world.putAll('a', 'b'), [1, 1]);
    assert.deepEqual(world.member.seen, ['a2 b3', 'a2', 'b3']);
  }
});

test('after an unknown outcome each put is retried with its id, and remembers that attempt', async () => {
  await using world = await start();
  const { member } = world;
  member.answerMany = () => refusal(grpcStatus.unavailable, 'no', true);
  assert.deepEqual(await world.putAll('a', 'b'), [1, 1]);
  assert.deepEqual(member.seen.toSorted(), ['a2', 'a2 b3', 'b3']);
  assert.deepEqual(new Set(member.nonces), new Set(member.batches[0]?.nonces));
  member.answerOne = () => refusal(grpcStatus.permissionDenied, 'etcdserver: permission denied');
  assert.deepEqual(await world.putAll('a', 'b'), ['unknown-outcome, unknown', 'unknown-outcome, unknown']);
});

test('a put has no known outcome if the response leaves it out, or is malformed', async () => {
  await using world = await start({ retry: { retriesMax: 0 } });
  world.member.answerMany = () => response({ revisions: [10] });
  assert.deepEqual(await world.putAll('a', 'b'), [10, 'unknown-outcome, unknown']);
  world.member.answerMany = () => answer(Uint8Array.of(0xff));
  assert.deepEqual(await world.putAll('a', 'b'), ['unknown-outcome, unknown', 'unknown-outcome, unknown']);
});

test('a fault of the connection ends all puts, and frees their slots', async () => {
  await using world = await start({ callsMax: 2, queuedCallsMax: 0 });
  world.member.answerMany = () => {
    throw new Error('a fault');
  };
  assert.deepEqual(await world.putAll('a', 'b'), ['Error: a fault', 'Error: a fault']);
  assert.deepEqual(await world.putAll('c'), [1]);
});
