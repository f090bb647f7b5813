import assert from 'node:assert/strict';
import { test } from 'node:test';
import { grpcStatus } from '@quorate/grpc/client';
import { OperationBatch, OperationMethod, ResultBatch } from '@quorate/protocol';
import { systemClock } from './clock.ts';
import type { MessageStream } from './connection.ts';
import { OperationStream } from './operation-stream.ts';

const put = {
  path: '',
  timeoutMs: 600_000,
  signal: undefined,
  session: null,
  operation: OperationMethod.PUT,
};

test('the requests of a turn leave in few messages, and each gets its own result', async () => {
  const sent: OperationBatch[] = [];
  const server: MessageStream = {
    send: (body) => void sent.push(OperationBatch.decode(body)),
    end: () => undefined,
    setIdle: () => undefined,
    cancel: () => undefined,
    // It returns each request as its response, the last message first.
    async *messages() {
      await new Promise(setImmediate);
      for (const { operations } of sent.toReversed()) {
        const results = operations.map(({ id, request }) => ({ id, response: request, failure: undefined }));
        yield ResultBatch.encode({ results }).finish();
      }
      return null;
    },
  };
  const stream = new OperationStream(
    {
      responseMaxBytes: 0,
      openOperations: () => server,
      askAlone: () => assert.fail('a request went alone'),
    },
    null,
  );
  const bodies = Array.from({ length: 400 }, (_, number) => new TextEncoder().encode(`${number}`));
  const asked = bodies.map((body) => stream.ask({ ...put, body }));
  assert.equal(sent.length, 1, 'a full message leaves at once');
  const results = await Promise.all(asked);
  assert.deepEqual(
    sent.map(({ operations }) => operations.length),
    [384, 16],
  );
  assert.deepEqual(
    results,
    bodies.map((body) => ({ ok: true, body })),
  );
});

test('a time limit that has passed ends the request, without a warning from Node.js', async (context) => {
  const warnings: Error[] = [];
  const note = (warning: Error): void => void warnings.push(warning);
  process.on('warning', note);
  context.after(() => process.off('warning', note));
  const silent: MessageStream = {
    send: () => undefined,
    end: () => undefined,
    setIdle: () => undefined,
    cancel: () => undefined,
    async *messages() {
      yield await new Promise<Uint8Array>(() => undefined);
      return null;
    },
  };
  const stream = new OperationStream(
    {
      responseMaxBytes: 0,
      openOperations: () => silent,
      askAlone: () => assert.fail('a request went alone'),
    },
    null,
  );
  // A real connection would keep the process running.
  context.after(systemClock.setTimer(put.timeoutMs, () => undefined));
  const result = await stream.ask({ ...put, timeoutMs: -5, body: new Uint8Array() });
  await new Promise<void>((resolve) => {
    systemClock.setTimer(-5, resolve);
  });
  assert.equal(result.ok || result.failure.grpcCode, grpcStatus.deadlineExceeded);
  assert.deepEqual(warnings, []);
});
