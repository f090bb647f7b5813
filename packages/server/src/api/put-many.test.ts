import assert from 'node:assert/strict';
import { test } from 'node:test';
import { subjectOf } from '@quorate/api';
import {
  OperationBatch,
  OperationMethod,
  type OperationResult,
  operationsService,
  PutManyRequest,
  PutManyResponse,
  RangeRequest,
} from '@quorate/protocol';
import { ReplicaError } from '@quorate/replica';
import { TestFrontend } from '../testing/test-frontend.ts';

/** Puts of keys with themselves as values, at consecutive sequence numbers of a client session. */
function puts(session: bigint, firstSequence: number, ...names: readonly string[]): PutManyRequest {
  const keys = names.map((name) => new TextEncoder().encode(name));
  const sequences = keys.map((_, place) => firstSequence + place);
  return { session, firstIncomplete: 1, keys, values: keys, sequences, nonces: keys.map(() => 7) };
}

/** Sends requests in one message, and returns their results in the same order. */
async function ask(frontend: TestFrontend, ...requests: PutManyRequest[]): Promise<OperationResult[]> {
  const operations = requests.map((request, id) => ({
    id,
    method: OperationMethod.PUT_MANY,
    request: PutManyRequest.encode(request).finish(),
    sequence: 0,
    nonce: 0,
  }));
  const message = OperationBatch.create({ operations });
  const answers = await frontend.client.exchange(operationsService.methods.execute, [message]);
  return answers.flatMap(({ results }) => results).toSorted((one, other) => one.id - other.id);
}

function responseOf(result: OperationResult | undefined): PutManyResponse {
  assert(result !== undefined && result.failure === undefined, result?.failure?.message ?? 'no result');
  return PutManyResponse.decode(result.response);
}

function auditedPuts({ audited }: TestFrontend): readonly object[] {
  return audited
    .filter(({ method }) => method === '/etcdserverpb.KV/Put')
    .map(({ request }) => subjectOf(request));
}

test('the puts share an entry of the log, and each makes a revision, once', async () => {
  await using frontend = await TestFrontend.open();
  const { session } = await frontend.client.sessions.open({ idleMs: 0 });
  const proposed = frontend.member.proposals.length;
  const [first] = await ask(frontend, puts(session, 1, 'a', 'b', 'a'));
  assert.deepEqual(responseOf(first).revisions, [2, 3, 4]);
  assert.equal(responseOf(first).header?.memberId, frontend.member.status().memberId);
  assert.equal(frontend.member.proposals.length, proposed + 1);

  const [second] = await ask(frontend, puts(session, 2, 'b', 'a', 'c'));
  assert.deepEqual(responseOf(second).revisions, [3, 4, 5]);
  const { kvs } = await frontend.client.kv.range(RangeRequest.create({ key: Buffer.from('a') }));
  assert.deepEqual([String(Buffer.from(kvs[0]?.value ?? [])), kvs[0]?.version], ['a', 2]);
});

test('a put that the state machine refuses fails alone, also in the audit log', async () => {
  await using frontend = await TestFrontend.open();
  const { session } = await frontend.client.sessions.open({ idleMs: 0 });
  await ask(frontend, puts(session, 2, 'taken'));
  frontend.audited.length = 0;
  const [result] = await ask(frontend, { ...puts(session, 1, 'a', 'b', 'c'), nonces: [1, 2, 3] });
  const { revisions, failures } = responseOf(result);
  assert.deepEqual(revisions, [3, 0, 4]);
  assert.deepEqual(
    failures.map(({ place, failure }) => [place, failure?.mayHaveEffect]),
    [[1, false]],
  );
  const lines = frontend.audited.filter(({ method }) => method === '/etcdserverpb.KV/Put');
  assert.deepEqual(
    lines.map(({ request, status }) => [subjectOf(request), status === 'ok']),
    ['a', 'b', 'c'].map((key) => [{ ranges: [{ key }] }, key !== 'b']),
  );
});

test('a request that makes no sense fails as a whole, before the log', async () => {
  await using frontend = await TestFrontend.open();
  const { session } = await frontend.client.sessions.open({ idleMs: 0 });
  const sound = puts(session, 1, 'a', 'b');
  const cases: readonly (readonly [PutManyRequest, RegExp])[] = [
    [puts(session, 1), /must not be empty/],
    [{ ...sound, values: [] }, /the same length/],
    [{ ...sound, sequences: [1] }, /the same length/],
    [{ ...sound, nonces: [1, 2, 3] }, /the same length/],
    [{ ...sound, session: 0n }, /place of a write in a session/],
    [{ ...sound, sequences: [1, 0] }, /place of a write in a session/],
    [puts(session, 1, 'a', ''), /key is not provided/],
  ];
  for (const [request, message] of cases) {
    const [result] = await ask(frontend, request);
    assert.match(result?.failure?.message ?? '', message);
    assert.deepEqual([result?.failure?.code, result?.failure?.mayHaveEffect], [3, false]);
  }
  assert.equal(frontend.member.store.revision, 1);
  assert.deepEqual(auditedPuts(frontend), [{ ranges: [{ key: 'a' }, { key: '' }] }]);
});

test('the puts of a message are limited together', async () => {
  await using frontend = await TestFrontend.open();
  const { session } = await frontend.client.sessions.open({ idleMs: 0 });
  const keys = new Array<string>(2049).fill('a');
  const [first, second] = await ask(frontend, puts(session, 1, ...keys), puts(session, 3000, ...keys));
  assert.equal(responseOf(first).revisions.length, 2049);
  assert.match(second?.failure?.message ?? '', /at most 4096 puts together/);
});

test('puts whose outcome is unknown say so', async () => {
  await using frontend = await TestFrontend.open();
  frontend.member.failure = new ReplicaError('unknown-outcome', 'lost');
  const [result] = await ask(frontend, puts(1n, 1, 'a', 'b'));
  assert.equal(result?.failure?.mayHaveEffect, true);
  assert.deepEqual(auditedPuts(frontend), [{ ranges: [{ key: 'a' }] }, { ranges: [{ key: 'b' }] }]);
});
