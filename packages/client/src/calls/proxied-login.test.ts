import assert from 'node:assert/strict';
import { test } from 'node:test';
import { grpcStatus } from '@quorate/grpc/client';
import { authService } from '@quorate/protocol';
import { QuorateClient } from '../quorate-client.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { type Connection, type Credentials, failedStream } from '../transport/connection.ts';
import { refusalOf, type TransportFailure } from '../transport/transport-failure.ts';

const { path: loginPath, response } = authService.methods.authenticate;
const refusal = (code: number, text: string): TransportFailure =>
  refusalOf({ code, message: `etcdserver: ${text}`, mayHaveEffect: false });

/** A proxy gives requests to the members in turn. Each accepts only its own tokens, and then denies the permission. */
function behindProxy(members: number): { client: QuorateClient; tokens: string[] } {
  const tokens: string[] = [];
  let turn = 0;
  const nextMember = (): string => `n${(turn += 1) % members}`;
  const answer = ({ token }: Credentials): TransportFailure =>
    token === nextMember()
      ? refusal(grpcStatus.permissionDenied, 'permission denied')
      : refusal(grpcStatus.unauthenticated, 'invalid auth token');
  const connect = (_endpoint: unknown, credentials: Credentials): Connection => ({
    isReady: true,
    spreadsCalls: true,
    connect: async () => 'ready',
    unary: async ({ path }) => {
      if (path !== loginPath) return { ok: false, failure: answer(credentials) };
      const token = nextMember();
      tokens.push(token);
      return { ok: true, body: response.encode(response.create({ token })).finish() };
    },
    openStream: () => failedStream(answer(credentials)),
    forgetFailure: () => undefined,
    close: () => undefined,
  });
  const user = { name: 'ada', password: 'secret' };
  return {
    client: new QuorateClient({ endpoints: '127.0.0.1:1', clock: new ManualClock(), user, connect }),
    tokens,
  };
}

const uses: Record<string, (client: QuorateClient) => Promise<unknown>> = {
  call: async (client) => client.get('k'),
  watch: async (client) => client.watch('k')[Symbol.asyncIterator]().next(),
};

for (const [name, use] of Object.entries(uses)) {
  test(`a ${name} behind a proxy finds the member that accepts its token, or fails after few logins`, async () => {
    for (const members of [2, 3, 4, 5, 9, Infinity]) {
      const { client, tokens } = behindProxy(members);
      await assert.rejects(use(client), {
        code: members === Infinity ? 'unauthenticated' : 'permission-denied',
      });
      assert.ok(tokens.length <= 7, `${tokens.length} logins`);
      await client.close();
    }
  });
}
