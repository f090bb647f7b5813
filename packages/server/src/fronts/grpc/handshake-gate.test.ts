import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { test } from 'node:test';
import { healthService } from '@quorate/protocol';
import { ManualClock } from '@quorate/replica/testing';
import { TestFrontend } from '../../testing/test-frontend.ts';
import { until } from '../../testing/until.ts';

const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
const settings = {
  go: '000000040000000000',
  goWithHeaderLimit: '000006040000000000000600002000',
  quorate: '000012040000000000000200000000000400040000000600004000',
};

async function setUp() {
  const clock = new ManualClock();
  const frontend = await TestFrontend.starting(clock);
  frontend.member.leader = null;
  /** Sends the preface and SETTINGS, and waits for the server's. */
  const greet = async (frame: string) => {
    const socket = await frontend.connect();
    const client = { socket, state: 'waits' };
    socket.once('data', () => (client.state = 'greeted'));
    socket.once('close', () => (client.state = client.state === 'waits' ? 'closed' : client.state));
    socket.write(Buffer.concat([preface, Buffer.from(frame, 'hex')]));
    return client;
  };
  return {
    clock,
    frontend,
    /** Returns when a later client has its handshake, so that this one would have it too. */
    async greet(frame: string) {
      const client = await greet(frame);
      const later = await greet(settings.quorate);
      await until("Quorate's client has its handshake", () => later.state === 'greeted');
      await new Promise(setImmediate);
      return client;
    },
    [Symbol.asyncDispose]: async () => frontend[Symbol.asyncDispose](),
  };
}

for (const name of ['go', 'goWithHeaderLimit'] as const) {
  test(`the handshake waits until the member is ready: ${name}`, async () => {
    await using server = await setUp();
    const client = await server.greet(settings[name]);
    assert.equal(client.state, 'waits');
    server.frontend.clients.api.caughtUp();
    await until('it has its handshake', () => client.state === 'greeted');
  });
}

test('a client that goes on without the handshake gets it', async () => {
  await using server = await setUp();
  const client = await server.greet(settings.go);
  const ping = '000008060000000000' + '00'.repeat(8);
  client.socket.write(Buffer.from(ping, 'hex'));
  await until('it has its handshake', () => client.state === 'greeted');
});

test('grpc-js and a plain HTTP/2 client are answered at once', async (context) => {
  await using server = await setUp();
  const { client, url } = server.frontend;
  assert.equal((await client.maintenance.status({})).leader, 0n);
  const session = connect(url);
  context.after(() => session.destroy());
  session.on('error', () => undefined); // The server is closed first.
  const { path } = healthService.methods.check;
  const request = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
  request.end(Buffer.alloc(5)).resume();
  const [trailers] = (await once(request, 'trailers')) as [Record<string, string>];
  assert.equal(trailers['grpc-status'], '0');
});

test('a member that becomes isolated completes the handshake, so that etcdctl can clear the alarm', async () => {
  await using server = await setUp();
  const client = await server.greet(settings.go);
  server.frontend.member.isIsolated = true;
  await server.clock.advance(300);
  await until('it has its handshake', () => client.state === 'greeted');
});

test('the handshake comes after a moment, so that etcdctl can ask what is wrong, but not if the member stops', async () => {
  await using server = await setUp();
  const first = await server.greet(settings.go);
  await server.clock.advance(400);
  const second = await server.greet(settings.go);
  assert.equal(first.state, 'waits');
  await server.clock.advance(200);
  await until('the first has its handshake', () => first.state === 'greeted');
  assert.equal(second.state, 'waits');
  first.socket.destroy();
  await server.clock.outcome(server.frontend.clients.drain(server.clock));
  await until('the second is closed', () => second.state === 'closed');
});
