import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OperationBatch, OperationMethod, ResultBatch } from '@quorate/protocol';
import type { MessageStream } from './connection.ts';
import { OperationStream } from './operation-stream.ts';

test('the requests of a turn leave in few messages, and each gets its own result', async () => {
  const sent: OperationBatch[] = [];
  const server: MessageStream = {
    send: (body) => void sent.push(OperationBatch.decode(body)),
    end: () => undefined,
    setIdle: () => undefined,
    cancel: () => undefined,
    // It returns each request as its response, the last message first.
    async *messages() {
      await Promise.resolve();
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
  const put = {
    path: '',
    timeoutMs: 600_000,
    signal: undefined,
    session: null,
    operation: OperationMethod.PUT,
  };
  const results = await Promise.all(bodies.map((body) => stream.ask({ ...put, body })));
  assert.deepEqual(
    sent.map(({ operations }) => operations.length),
    [384, 16],
  );
  assert.deepEqual(
    results,
    bodies.map((body) => ({ ok: true, body })),
  );
});
