import assert from 'node:assert/strict';
import { EventEmitter, on } from 'node:events';
import { test } from 'node:test';
import { grpcStatus } from '@quorate/grpc/client';
import {
  kvService,
  type Operation,
  OperationBatch,
  type OperationFailure,
  OperationMethod,
  type OperationResult,
  PutManyRequest,
  PutManyResponse,
  PutRequest,
  ResultBatch,
} from '@quorate/protocol';
import type { MessageStream, OperationAttempt, UnaryResult } from './connection.ts';
import { OperationStream } from './operation-stream.ts';
import { PlainPut } from './plain-put.ts';

const { PUT, PUT_MANY, RANGE, DELETE_RANGE } = OperationMethod;
const { path } = kvService.methods.put;
const header = { clusterId: 1n, memberId: 2n, revision: 0, raftTerm: 3 };

/** A stream to a server that answers a PUT_MANY as it is told, and any other operation with its request. */
function open(answer: (request: PutManyRequest) => PutManyResponse | OperationFailure) {
  const sent: OperationMethod[][] = [];
  const answers = new EventEmitter();
  const queue = on(answers, 'message');
  const resultOf = ({ id, method, request }: Operation): OperationResult => {
    if (method !== PUT_MANY) return { id, response: request, failure: undefined };
    const told = answer(PutManyRequest.decode(request));
    if ('code' in told) return { id, response: new Uint8Array(0), failure: told };
    return { id, response: PutManyResponse.encode(told).finish(), failure: undefined };
  };
  const server: MessageStream = {
    send: (body) => {
      const { operations } = OperationBatch.decode(body);
      sent.push(operations.map(({ method }) => method));
      answers.emit('message', ResultBatch.encode({ results: operations.map(resultOf) }).finish());
    },
    end: () => undefined,
    setIdle: () => undefined,
    cancel: () => undefined,
    async *messages() {
      for await (const [message] of queue) yield message as Uint8Array;
      return null;
    },
  };
  const askAlone = (): never => assert.fail('a request went alone');
  const stream = new OperationStream({ responseMaxBytes: 0, openOperations: () => server, askAlone }, null);
  const ask = (...attempts: OperationAttempt[]): Promise<UnaryResult[]> =>
    Promise.all(attempts.map((attempt) => stream.ask(attempt)));
  return { sent, ask };
}

function put(sequence: number, changes: Partial<PutRequest> = {}): OperationAttempt {
  const request = PutRequest.create({ key: Uint8Array.of(sequence), value: Uint8Array.of(9), ...changes });
  return {
    path,
    body: PutRequest.encode(request).finish(),
    plainPut: PlainPut.of(path, request),
    timeoutMs: 600_000,
    signal: undefined,
    session: { session: 5n, sequence, firstIncomplete: 1, nonce: 100 + sequence },
    operation: PUT,
  };
}

function other(operation: OperationMethod): OperationAttempt {
  return { ...put(99), plainPut: undefined, session: null, operation };
}

/** The revision of a put in a PUT_MANY, `alone` for another success, or the status and outcome of a failure. */
function summaryOf(result: UnaryResult): unknown {
  if (!result.ok) return [result.failure.grpcCode, result.failure.statedOutcome];
  return result.decoded?.header?.revision ?? 'alone';
}

function revisionsFromTen({ keys }: PutManyRequest): PutManyResponse {
  return { header, revisions: keys.map((_, place) => 10 + place), failures: [] };
}

test('plain puts travel as one operation, beside reads', async () => {
  const requests: PutManyRequest[] = [];
  const { sent, ask } = open((request) => {
    requests.push(request);
    return revisionsFromTen(request);
  });
  const results = await ask(put(1), other(RANGE), put(2));
  assert.deepEqual(sent, [[RANGE, PUT_MANY]]);
  assert.deepEqual(requests, [
    {
      session: 5n,
      firstIncomplete: 1,
      keys: [Uint8Array.of(1), Uint8Array.of(2)],
      values: [Uint8Array.of(9), Uint8Array.of(9)],
      sequences: [1, 2],
      nonces: [101, 102],
    },
  ]);
  assert.deepEqual(results.map(summaryOf), [10, 'alone', 11]);
  assert.deepEqual(results[0]?.ok && results[0].decoded?.header, { ...header, revision: 10 });
});

test('puts stay operations of their own beside other writes, without a session, and alone', async () => {
  const { sent, ask } = open(() => assert.fail('there is a PUT_MANY'));
  await ask(put(1));
  await ask(other(DELETE_RANGE), put(2), put(3));
  await ask({ ...put(4), session: null }, { ...put(5), session: null });
  for (const changes of [{ lease: 1n }, { prevKv: true }, { ignoreLease: true }, { ignoreValue: true }]) {
    await ask(put(6), put(7), put(8, changes));
  }
  assert.deepEqual(sent.slice(0, 4), [[PUT], [DELETE_RANGE, PUT, PUT], [PUT, PUT], [PUT, PUT, PUT]]);
});

test('a put that fails does not affect the others', async () => {
  const failure = { code: grpcStatus.failedPrecondition, message: 'no', mayHaveEffect: false };
  const { ask } = open(() => ({ header, revisions: [10, 0, 11], failures: [{ place: 1, failure }] }));
  const results = await ask(put(1), put(2), put(3));
  assert.deepEqual(results.map(summaryOf), [10, [failure.code, 'none'], 11]);
});

test('puts that are refused together, perhaps for one of them, are sent again one by one', async () => {
  for (const code of [grpcStatus.invalidArgument, grpcStatus.permissionDenied, grpcStatus.unimplemented]) {
    const { sent, ask } = open(() => ({ code, message: 'no', mayHaveEffect: false }));
    assert.deepEqual((await ask(put(1), put(2))).map(summaryOf), ['alone', 'alone']);
    assert.deepEqual(sent, [[PUT_MANY], [PUT, PUT]]);
  }
});

test('any other failure of the operation is that of each put', async () => {
  const { sent, ask } = open(() => ({ code: grpcStatus.unavailable, message: 'no', mayHaveEffect: true }));
  const expected = [grpcStatus.unavailable, 'unknown'];
  assert.deepEqual((await ask(put(1), put(2))).map(summaryOf), [expected, expected]);
  assert.deepEqual(sent, [[PUT_MANY]]);
});

test('the others get their results if the first put was given up', async () => {
  const abort = new AbortController();
  const { ask } = open((request) => {
    abort.abort();
    return revisionsFromTen(request);
  });
  const results = await ask({ ...put(1), signal: abort.signal }, put(2));
  assert.deepEqual(results.map(summaryOf), [[grpcStatus.cancelled, null], 11]);
});

test('a put that the response leaves out has no known outcome', async () => {
  const { ask } = open(() => ({ header, revisions: [10], failures: [] }));
  assert.deepEqual((await ask(put(1), put(2))).map(summaryOf), [10, [grpcStatus.internal, null]]);
});
