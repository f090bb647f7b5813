import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, Socket } from 'node:net';
import { test } from 'node:test';
import { FairPool } from '@quorate/api';
import { TLSSocket } from 'node:tls';
import { ManualClock } from '@quorate/replica/testing';
import { SystemClock } from '../platform/system-clock.ts';
import { until } from '../testing/until.ts';
import { ClientPort } from './client-port.ts';
import { Listener } from '../network/listen/listener.ts';

test('one address gets at most half of all connections', async () => {
  const clock = new SystemClock();
  const served: Socket[] = [];
  const server = {
    accept: (socket: Socket): void => {
      served.push(socket.resume());
    },
    stop: (): void => undefined,
  };
  const connections = new ClientPort({
    clock,
    http1: server,
    http2: server,
    silenceMaxMs: 600_000,
    connections: new FairPool({ size: 4, connectionParts: 1 }),
  });
  const listener = await Listener.open({
    urls: ['http://127.0.0.1:0'],
    option: 'test',
    connectionsMax: 10,
    clock,
  });
  listener.serve((socket) => connections.accept(socket));
  const dial = (): Socket => {
    const socket = connect(Number(new URL(listener.urls[0] ?? '').port), '127.0.0.1').resume();
    socket.on('error', () => undefined); // Whoever is hung up on may see a reset.
    socket.write('GET / HTTP/1.1\r\n');
    return socket;
  };
  const clients = [dial(), dial()];
  await until('two are served', () => served.length === 2);
  await once(dial(), 'close');
  assert.equal(served.length, 2);
  clients[0]?.destroy();
  await until('one has gone', () => served.some((socket) => socket.closed));
  clients.push(dial());
  await until('its place is taken', () => served.length === 3);
  for (const client of clients) client.destroy();
  await listener.close(clock, 0);
});

test('a connection with TLS counts as four', () => {
  const server = { accept: (): void => undefined, stop: (): void => undefined };
  const connections = new ClientPort({
    clock: new ManualClock(),
    http1: server,
    http2: server,
    silenceMaxMs: 600_000,
    connections: new FairPool({ size: 10, connectionParts: 1 }),
  });
  const sockets = [new TLSSocket(new Socket()), new TLSSocket(new Socket()), new Socket()];
  for (const socket of sockets) connections.accept(socket);
  assert.deepEqual(
    sockets.map(({ destroyed }) => destroyed),
    [false, true, false],
  );
  for (const socket of sockets) socket.destroy();
});
