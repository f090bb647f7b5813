import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, test } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { FakeMember, InstantClock, warningsOf, inTestNamespace } from '@quorate/client/testing';
import { Server } from 'socket.io';
import { io, type Socket } from 'socket.io-client';
import { MessageChannel } from './message-channel.ts';
import { createAdapter } from './socket-io.ts';
import { startMember } from './testing/test-member.ts';

// Registered first, so that the servers close before the member.
after(async () => {
  for (const { server, socket } of [a, b, c]) {
    socket.close();
    await server.close();
  }
});
const client = await startMember();
const hourMs = 3_600_000;
const [a, b, c] = [await start('a'), await start('b'), await start('c')];
// Once `a` has heard from the others, it knows them.
for (const other of [b, c]) {
  other.server.serverSideEmit('hi');
  await once(a.server.sockets, 'hi');
}

/** A server with one socket, which is in the room `name`. */
async function start(name: string): Promise<{ server: Server; socket: Socket }> {
  const http = createServer().listen(0, '127.0.0.1');
  const server = new Server(http, { adapter: createAdapter({ client, heartbeatTimeout: hourMs }) });
  server.on('connection', (socket) => void socket.join(name));
  server.of('/other');
  await once(http, 'listening');
  const socket = io(`http://127.0.0.1:${(http.address() as AddressInfo).port}`, {
    transports: ['websocket'],
  });
  await next(socket, 'connect');
  return { server, socket };
}

async function next(socket: Socket, event: string): Promise<unknown[]> {
  return new Promise((resolve) => socket.once(event, (...values) => resolve(values)));
}

test('a socket of another server gets what one of the same server gets', async () => {
  const received = Promise.all([next(a.socket, 'data'), next(b.socket, 'data')]);
  const bytes = [Buffer.of(0, 255), new Uint8Array([1, 2, 3]).subarray(1), new ArrayBuffer(1)];
  const converted = ['public', Buffer.of(7)].map((value) => ({ secret: 1, toJSON: () => value }));
  a.server.emit('data', { bytes }, 'a b\nü', new Date(0), ...converted);
  const [near, far] = await received;
  assert.deepEqual(far, near);
  assert.deepEqual(far[0], { bytes: [Buffer.of(0, 255), Buffer.of(2, 3), Buffer.of(0)] });
});

test('messages keep their order, room and namespace, and leave one key that expires', async () => {
  const got: Record<string, number[]> = { b: [], c: [] };
  b.socket.on('count', (count) => got['b'].push(count));
  c.socket.on('count', (count) => got['c'].push(count));
  const ended = Promise.all([next(b.socket, 'end'), next(c.socket, 'end')]);
  const counts = Array.from({ length: 60 }, (_, count) => count);
  // They need several writes.
  for (const count of counts) a.server.to('b').emit('count', count, 'x'.repeat(10_000));
  a.server.of('/other').emit('count', -1);
  a.server.emit('end');
  await ended;
  assert.deepEqual(got, { b: counts, c: [] });
  const { items } = await client.rangePage({ prefix: 'socket.io/' });
  assert.deepEqual(
    items.map(({ lease }) => lease !== 0n),
    [true],
  );
});

test('acknowledgements come from all sockets and all servers', async (context) => {
  for (const [index, { server, socket }] of [a, b, c].entries()) {
    socket.once('ask', (answer) => answer(Buffer.of(index)));
    server.once('ask', (answer) => answer(index));
  }
  // socket.io never clears one timer of this call, which would keep the process alive.
  const timers = context.mock.method(globalThis, 'setTimeout');
  const asked = a.server.timeout(120_000).emitWithAck('ask');
  for (const { result } of timers.mock.calls) result?.unref();
  timers.mock.restore();
  const answers: Buffer[] = await asked;
  assert.deepEqual(new Set(answers.map((answer) => answer[0])), new Set([0, 1, 2]));
  assert.deepEqual(new Set(await a.server.serverSideEmitWithAck('ask')), new Set([1, 2]));
});

test('a server finds and moves the sockets of others', async () => {
  a.server.in('c').socketsJoin('chosen');
  const found = await a.server.timeout(120_000).in('chosen').fetchSockets();
  assert.deepEqual(
    found.map(({ id }) => id),
    [c.socket.id],
  );
});

test('local sockets are served at once, and all get what was emitted', async () => {
  const received = Promise.all([next(a.socket, 'score'), next(b.socket, 'score')]);
  const [local] = a.server.sockets.sockets.values();
  const score = { points: 1 };
  a.server.to('table').emit('score', 'before they joined');
  a.server.socketsJoin('table');
  assert(local.rooms.has('table'));
  a.server.to('table').emit('score', score);
  score.points = 2;
  a.server.socketsLeave('table');
  assert(!local.rooms.has('table'));
  assert.deepEqual(await received, [[{ points: 1 }], [{ points: 1 }]]);
  assert.deepEqual(await a.server.timeout(120_000).in('table').fetchSockets(), []);
});

test('a lost message is a warning, and costs no other', async () => {
  const warnings = await warningsOf(async () => {
    const arrived = next(b.socket, 'small');
    a.server.to('b').emit('large', 'x'.repeat(2_000_000));
    a.server.to('b').emit('small');
    await arrived;
  });
  assert.equal(warnings.length, 1);
  assert.match(warnings[0], /^socket.io: a message may not have reached the other servers: .*large/);
});

test('a channel skips foreign text, and limits what waits', async () => {
  const channel = new MessageChannel(client, 'channel/');
  const { promise, resolve } = Promise.withResolvers<void>();
  const listener = (message: unknown): void => void (message === 'last' && resolve());
  channel.listen(listener);
  const warnings = await warningsOf(async () => {
    await channel.send('first');
    await client.put('channel/messages', 'no message');
    await assert.rejects(channel.send('x'.repeat(16 * 1024 * 1024)), { code: 'client-overloaded' });
    await channel.send('last');
    await promise;
  });
  await channel.leave(listener);
  assert.match(warnings.join('\n'), /another program writes to channel\/messages/);
});

test('in an outage, waiting writes fail together, and later ones arrive', async (context) => {
  const member = await FakeMember.start();
  context.after(() => member.stop());
  await using own = inTestNamespace(
    new QuorateClient({
      endpoints: [member.endpoint],
      clock: new InstantClock(),
      retry: { retriesMax: 0 },
    }),
  );
  const channel = new MessageChannel(own, 'outage/');
  member.always = { kind: 'status', code: 14, details: 'etcdserver: no leader', outcome: 'none' };
  await warningsOf(async () => {
    // Each needs a write of its own.
    const sent = Array.from({ length: 5 }, async () => channel.send('x'.repeat(200_000)));
    await Promise.all(sent.map(async (each) => assert.rejects(each, { code: 'no-leader' })));
  });
  assert.equal(member.calls.filter((call) => call === 'Put').length, 1);
  member.always = null;
  await channel.send('back');
  assert.equal((await own.get('outage/messages'))?.text(), ' "back"');
});

test('wrong options are refused', () => {
  assert.throws(() => createAdapter({ client, key: 'a' } as never), /did you mean prefix/);
  assert.throws(() => createAdapter({ client, heartbeatInterval: 20_000 }), /less than heartbeatTimeout/);
  createAdapter({ client, heartbeatInterval: '5000', heartbeatTimeout: '10000' } as never);
  assert.throws(() => createAdapter({} as never), /`client` is missing/);
});
