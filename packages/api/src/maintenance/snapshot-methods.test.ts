import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { MemoryEngine, Store } from '@quorate/kv';
import { PutRequest, SnapshotResponse } from '@quorate/protocol';
import { ManualClock } from '@quorate/replica/testing';
import { SnapshotFileDecoder } from '@quorate/storage';
import { SoloMember } from '../testing/solo-member.ts';
import { ApiError } from '../errors/api-error.ts';
import type { BackupEncoding } from './backup-stream.ts';
import { snapshotMethods, snapshotPool } from './snapshot-methods.ts';
import { AnswerBudget } from '../calls/answer-budget.ts';
import { StreamContext } from '../calls/stream-context.ts';

class TestSnapshots {
  readonly clock = new ManualClock();
  readonly member = new SoloMember(this.clock);
  readonly #parts = {
    member: this.member,
    answers: new AnswerBudget(this.clock),
    snapshots: snapshotPool(),
  };

  etcdDatabase: BackupEncoding | undefined;

  async put(key: string, bytes = 10): Promise<void> {
    const put = PutRequest.create({ key: Buffer.from(key), value: new Uint8Array(bytes).fill(7) });
    await this.member.propose({ $case: 'put', put }, { deadlineMs: 1_000 });
  }

  begin(context = this.context()): AsyncIterator<SnapshotResponse> {
    const [method] = snapshotMethods;
    assert(method?.kind === 'server-stream');
    const responses = method.handle(
      { ...this.#parts, etcdDatabase: this.etcdDatabase },
      {},
      context,
    ) as AsyncIterable<SnapshotResponse>;
    return responses[Symbol.asyncIterator]();
  }

  context(remoteAddress = '10.0.0.1', userAgent: string | null = null): StreamContext {
    const { signal } = new AbortController();
    const incoming = { timeoutMs: null, signal, connection: { remoteAddress }, metadata: () => userAgent };
    return new StreamContext(incoming, this.clock, { timeoutMaxMs: 7_000, answerReserveMs: 150 });
  }
}

async function rest(responses: AsyncIterator<SnapshotResponse>): Promise<SnapshotResponse[]> {
  const found: SnapshotResponse[] = [];
  for (let next = await responses.next(); next.done !== true; next = await responses.next()) {
    found.push(next.value);
  }
  return found;
}

test("a snapshot is a snapshot file, padding, and the checksum that etcd's clients expect", async () => {
  const snapshots = new TestSnapshots();
  for (let key = 0; key < 50; key += 1) await snapshots.put(`key ${key}`, 5_000);
  const responses = await rest(snapshots.begin());
  assert.ok(responses.length > 5);
  assert.equal(responses.at(-1)?.remainingBytes, 0);
  assert.ok(responses.slice(0, -1).every(({ remainingBytes }) => remainingBytes > 0));
  assert.ok(responses.every(({ header }) => header?.revision === 51));

  const bytes = Buffer.concat(responses.map(({ blob }) => blob));
  assert.equal(bytes.length % 512, 32);
  assert.deepEqual(createHash('sha256').update(bytes.subarray(0, -32)).digest(), bytes.subarray(-32));
  const file = bytes.subarray(0, bytes.length - 32 - bytes.readUInt16LE(bytes.length - 34));
  const decoder = new SnapshotFileDecoder('the stream');
  const contents = decoder.push(file);
  decoder.expectEnd();
  assert.equal(decoder.header?.description.index, 50);
  const store = Store.open(new MemoryEngine());
  await store.install(
    (async function* () {
      yield* contents;
    })(),
    async () => undefined,
  );
  assert.equal(store.digest(), snapshots.member.store.digest());
});

test("only clients of etcd get etcd's database, followed by its checksum", async () => {
  const snapshots = new TestSnapshots();
  const database = Buffer.alloc(512, 1);
  snapshots.etcdDatabase = async function* () {
    yield* [new Uint8Array(0), database];
  };
  const blobsFor = async (userAgent: string | null): Promise<Uint8Array[]> =>
    (await rest(snapshots.begin(snapshots.context('10.0.0.1', userAgent)))).map(({ blob }) => blob);
  for (const userAgent of ['grpc-go/1.71.0', null]) {
    assert.deepEqual(await blobsFor(userAgent), [database, createHash('sha256').update(database).digest()]);
  }
  for (const userAgent of ['quorate-client', 'quorate-client grpc-node-js/1.14.7']) {
    const decoder = new SnapshotFileDecoder(userAgent);
    for (const blob of (await blobsFor(userAgent)).slice(0, -2)) decoder.push(blob);
    decoder.expectEnd();
  }
});

test('a conversion that has sent nothing yet stops when its stream is over', async () => {
  const snapshots = new TestSnapshots();
  const context = snapshots.context();
  let steps = 0;
  snapshots.etcdDatabase = async function* () {
    for (; steps < 100; steps += 1) {
      if (steps === 3) context.close();
      yield new Uint8Array(0);
    }
  };
  assert.deepEqual(await rest(snapshots.begin(context)), []);
  assert.equal(steps, 3);
});

test('writes during the transfer are not in the snapshot', async () => {
  const snapshots = new TestSnapshots();
  await snapshots.put('before');
  const responses = snapshots.begin();
  const first = await responses.next();
  assert.equal(first.done, false);
  await snapshots.put('after', 100_000);
  const size = (await rest(responses)).reduce((sum, { blob }) => sum + blob.length, 0);
  assert.ok(size < 50_000);
});

test('a connection gets one snapshot at a time, and an address four', async () => {
  const snapshots = new TestSnapshots();
  const context = snapshots.context();
  const first = snapshots.begin(context);
  await first.next();
  await assert.rejects(snapshots.begin(context).next(), {
    status: 'resource-exhausted',
    message: /1 over one connection/,
  });
  const others = [1, 2, 3].map(() => snapshots.begin());
  for (const other of others) await other.next();
  await assert.rejects(snapshots.begin().next(), /too many backups .* at most 8, up to 4 to one address/);
  await rest(snapshots.begin(snapshots.context('10.0.0.2')));
  await first.return?.();
  await rest(snapshots.begin());
  for (const other of others) await rest(other);
});

test('the stream of a client that reads nothing is ended, and the engine can free space again', async () => {
  const snapshots = new TestSnapshots();
  await snapshots.put('a');
  const context = snapshots.context();
  const responses = snapshots.begin(context);
  await responses.next();
  await snapshots.clock.advance(60_000);
  assert.ok(context.failure instanceof ApiError && context.failure.status === 'cancelled');
  await rest(responses);
  assert.equal(snapshots.clock.pendingTimers, 0);
});

test('the stream of a client that reads too slowly is ended', async () => {
  const snapshots = new TestSnapshots();
  for (let key = 0; key < 20; key += 1) await snapshots.put(`key ${key}`, 50_000);
  const context = snapshots.context();
  const responses = snapshots.begin(context);
  let taken = 0;
  for (; context.failure === null; taken += 1) {
    await responses.next();
    await snapshots.clock.advance(15_000);
  }
  assert.ok(taken <= 5, `it took ${taken} parts in as many quarters of a minute`);
});

test('a client that reads fast enough may pause, and take as long as it needs', async () => {
  const snapshots = new TestSnapshots();
  for (let key = 0; key < 200; key += 1) await snapshots.put(`key ${key}`, 50_000);
  const context = snapshots.context();
  const responses = snapshots.begin(context);
  let parts = 0;
  for (let next = await responses.next(); next.done !== true; next = await responses.next()) {
    parts += 1;
    await snapshots.clock.advance(parts === 50 ? 50_000 : 700);
  }
  assert.equal(context.failure, null);
  assert.ok(parts > 100);
});
