import assert from 'node:assert/strict';
import test from 'node:test';
import { type Connection, QuorateClient, QuorateError } from '@quorate/client';
import { replicaErrors, storeErrors, streamErrors } from '@quorate/api';

/** What a client makes of a member that refuses each request with this message. */
async function judge(details: string, statedOutcome: 'none' | 'unknown'): Promise<string> {
  const failure = { grpcCode: 8, details, isStated: true, statedOutcome, neverSent: false };
  let attempts = 0;
  const connection: Connection = {
    isReady: true,
    connect: async () => 'ready',
    forgetFailure: () => undefined,
    unary: async ({ path }) => {
      // After `database-full` the client also asks for the largest prefixes.
      if (path === '/etcdserverpb.KV/Range') attempts += 1;
      return { ok: false, failure };
    },
    openStream: () => assert.fail('a stream was opened'),
    close: () => undefined,
  };
  const retry = { retriesMax: 1, baseMs: 1 };
  await using client = new QuorateClient({ endpoints: 'member:1', connect: () => connection, retry });
  const error: unknown = await client.get('a', { timeoutMs: 600_000 }).catch((thrown: unknown) => thrown);
  assert.ok(error instanceof QuorateError && error.hint !== null, details);
  return `${error.code} ${attempts === 1 ? 'give-up' : 'retry'}`;
}

test('the client retries a limit of the server only if it passes when other requests end', async () => {
  const judged = await Promise.all(
    Object.entries({ ...storeErrors, ...replicaErrors, ...streamErrors })
      .filter(([, { status }]) => status === 'resource-exhausted')
      .map(async ([name, { message, outcome }]) => `${name}: ${await judge(message, outcome)}`),
  );
  assert.deepEqual(judged, [
    'no-space: database-full give-up',
    'answer-too-large: answer-too-large give-up',
    'reads-too-much: reads-too-much give-up',
    'answer-lost: answer-lost give-up',
    'too-many-sessions: too-many-sessions give-up',
    'too-many-answers: overloaded retry',
    'auth-limit: auth-limit give-up',
    'overloaded: overloaded retry',
    'too-many-streams: overloaded retry',
    'too-many-streams-over-connection: overloaded retry',
  ]);
});
