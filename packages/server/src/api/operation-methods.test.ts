import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { subjectOf } from '@quorate/api';
import {
  DeleteRangeRequest,
  type Operation,
  OperationBatch,
  OperationMethod,
  type OperationResult,
  operationsService,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  ResultBatch,
  TxnRequest,
  TxnResponse,
} from '@quorate/protocol';
import { ReplicaError } from '@quorate/replica';
import { TestFrontend } from '../testing/test-frontend.ts';

const { execute } = operationsService.methods;

function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

function put(id: number, key: string, value = '', place: Partial<Operation> = {}): Operation {
  const request = PutRequest.encode(PutRequest.create({ key: bytes(key), value: bytes(value) })).finish();
  return { id, method: OperationMethod.PUT, request, sequence: 0, nonce: 0, ...place };
}

function get(id: number, key: string): Operation {
  const request = RangeRequest.encode(RangeRequest.create({ key: bytes(key) })).finish();
  return { id, method: OperationMethod.RANGE, request, sequence: 0, nonce: 0 };
}

function batch(operations: Operation[], settings: Partial<OperationBatch> = {}): OperationBatch {
  return { operations, timeoutMs: 0, session: 0n, firstIncomplete: 0, responseMaxBytes: 0, ...settings };
}

/** Sends messages on one stream, and returns the results by id. */
async function ask(
  frontend: TestFrontend,
  ...batches: OperationBatch[]
): Promise<Map<number, OperationResult>> {
  const answers = await frontend.client.exchange(execute, batches);
  return new Map(answers.flatMap(({ results }) => results).map((result) => [result.id, result]));
}

function resultOf(results: ReadonlyMap<number, OperationResult>, id: number): OperationResult {
  return results.get(id) ?? assert.fail(`operation ${id} has no result`);
}

describe('operations', () => {
  test('have a line each in the audit log', async () => {
    await using frontend = await TestFrontend.open();
    await ask(frontend, batch([put(1, 'a'), put(2, 'b'), put(3, ''), get(4, 'a')]));
    const lines = frontend.audited.map(({ method, request, status }) => [method, subjectOf(request), status]);
    const putPath = '/etcdserverpb.KV/Put';
    for (const line of [
      [putPath, { ranges: [{ key: 'a' }] }, 'ok'],
      [putPath, { ranges: [{ key: 'b' }] }, 'ok'],
      [putPath, { ranges: [{ key: '' }] }, 'invalid-argument'],
      ['/etcdserverpb.KV/Range', { ranges: [{ key: 'a' }] }, 'ok'],
    ]) {
      assert.equal(lines.filter((each) => isDeepStrictEqual(each, line)).length, 1, JSON.stringify(lines));
    }
  });

  test('cannot hide each other from the audit log by one id', async () => {
    await using frontend = await TestFrontend.open();
    await frontend.client.exchange(execute, [batch([put(1, 'a'), get(1, 'a')])]);
    const lines = frontend.audited.map(({ method, status }) => `${method} ${status}`);
    assert.deepEqual(lines.filter((line) => line.includes('.KV/')).sort(), [
      '/etcdserverpb.KV/Put ok',
      '/etcdserverpb.KV/Range ok',
    ]);
  });

  test('count as calls of their methods, also when they fail', async () => {
    await using frontend = await TestFrontend.open();
    await frontend.client.exchange(execute, [batch([put(1, 'a'), put(2, 'b'), put(3, ''), get(4, 'a')])]);
    const counts = [...frontend.statistics.all()]
      .filter(({ metric }) => metric !== null)
      .map(({ metric, started, handled }) => [metric, started, Object.fromEntries(handled)]);
    assert.deepEqual(Object.fromEntries(counts.map(([metric, ...count]) => [metric, count])), {
      Put: [3, { ok: 2, 'invalid-argument': 1 }],
      Range: [1, { ok: 1 }],
    });
    assert.equal(frontend.statistics.writes.count, 2);
  });

  test('of a message are executed together, and each gets its own result', async () => {
    await using frontend = await TestFrontend.open();
    const deletion = DeleteRangeRequest.encode(DeleteRangeRequest.create({ key: bytes('b') })).finish();
    const results = await ask(
      frontend,
      batch([
        put(1, 'a', '1'),
        put(2, 'b', '1'),
        put(3, ''),
        { ...put(4, ''), method: OperationMethod.DELETE_RANGE, request: deletion },
      ]),
    );
    assert.equal(PutResponse.decode(resultOf(results, 1).response).header?.revision, 2);
    assert.equal(PutResponse.decode(resultOf(results, 2).response).header?.revision, 3);
    assert.deepEqual(resultOf(results, 3).failure, {
      code: 3,
      message: 'etcdserver: key is not provided',
      mayHaveEffect: false,
      operationIndex: undefined,
    });
    assert.equal(results.size, 4);
    assert.equal(frontend.member.proposals.length, 1, 'one entry of the log');
    const read = await ask(frontend, batch([get(5, 'a'), get(6, 'b')]));
    assert.equal(
      String(Buffer.from(RangeResponse.decode(resultOf(read, 5).response).kvs[0]?.value ?? [])),
      '1',
    );
    assert.equal(RangeResponse.decode(resultOf(read, 6).response).count, 0);
    assert.equal(frontend.member.reads.length, 1, 'the leader is confirmed once');
  });

  test('are transactions, too', async () => {
    await using frontend = await TestFrontend.open();
    const operation = {
      $case: 'requestPut' as const,
      requestPut: PutRequest.create({ key: bytes('a'), prevKv: true }),
    };
    const request = TxnRequest.encode({
      compare: [],
      success: [{ request: operation }],
      failure: [],
    }).finish();
    const results = await ask(frontend, batch([{ ...put(1, ''), method: OperationMethod.TXN, request }]));
    assert.equal(TxnResponse.decode(resultOf(results, 1).response).succeeded, true);
  });

  test('take effect once in a session', async () => {
    await using frontend = await TestFrontend.open();
    const { session } = await frontend.client.sessions.open({ idleMs: 0 });
    const place = { sequence: 1, nonce: 5 };
    const write = (id: number): OperationBatch =>
      batch([put(id, 'a', '1', place)], { session, firstIncomplete: 1 });
    const results = await ask(frontend, write(1), write(2));
    assert.deepEqual(resultOf(results, 2).response, resultOf(results, 1).response);
    assert.equal(frontend.member.store.revision, 2);
    const wrong = await ask(frontend, batch([put(3, 'a', '1', place)]));
    assert.match(resultOf(wrong, 3).failure?.message ?? '', /^the place of a write in a session must be/);
  });

  test('that are malformed or unknown fail alone', async () => {
    await using frontend = await TestFrontend.open();
    const malformed = { ...put(1, ''), request: Uint8Array.of(0xff) };
    const unknown = { ...put(2, ''), method: 99 as OperationMethod };
    const results = await ask(frontend, batch([malformed, unknown, put(3, 'a')]));
    assert.equal(resultOf(results, 1).failure?.code, 3);
    assert.equal(resultOf(results, 2).failure?.code, 12);
    assert.equal(resultOf(results, 3).failure, undefined);
  });

  test('whose outcome is unknown say so', async () => {
    await using frontend = await TestFrontend.open();
    frontend.member.failure = new ReplicaError('unknown-outcome', 'lost');
    const results = await ask(frontend, batch([put(1, 'a'), put(2, 'b')]));
    for (const id of [1, 2]) assert.equal(resultOf(results, id).failure?.mayHaveEffect, true);
  });

  test('get no response that is larger than the client takes', async () => {
    await using frontend = await TestFrontend.open();
    await ask(frontend, batch([put(1, 'a', 'x'.repeat(1000))]));
    const results = await ask(frontend, batch([get(2, 'a')], { responseMaxBytes: 500 }));
    assert.match(
      resultOf(results, 2).failure?.message ?? '',
      /^Received message larger than max \(\d+ vs 500\)$/,
    );
  });

  test('beyond the limit of a message end the stream with an error', async () => {
    await using frontend = await TestFrontend.open();
    const many = Array.from({ length: 4097 }, (_, id) => get(id, 'a'));
    await assert.rejects(ask(frontend, batch(many)), { code: 3, details: /^a message has 4097 operations/ });
  });

  test('whose results nobody reads do not fill the memory', async () => {
    await using frontend = await TestFrontend.open();
    await ask(frontend, batch([put(1, 'a', 'x'.repeat(1024 * 1024))]));
    const stream = frontend.client.openStream(execute.path);
    stream.pause();
    const reads = Array.from({ length: 40 }, (_, id) => get(id, 'a'));
    stream.write(Buffer.from(OperationBatch.encode(batch(reads)).finish()));
    await ask(frontend, batch([put(1, 'b')]));
    const received: number[] = [];
    stream.on('data', (message: Buffer) => {
      received.push(...ResultBatch.decode(message).results.map(({ id }) => id));
    });
    stream.resume();
    stream.end();
    await new Promise((resolve) => stream.once('end', resolve));
    assert.deepEqual(
      received,
      reads.map(({ id }) => id),
    );
  });
});
