import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { FairPool } from '@quorate/api';
import { ManualClock } from '@quorate/replica/testing';
import { ReplyWriter } from './reply-writer.ts';
import { Statistics } from './statistics.ts';

const mebibyte = 1024 * 1024;

test('clients that do not read their replies cannot use up the memory', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [socket] = (await once(server, 'connection')) as [Socket];
  const memory = new FairPool({ size: 32 * mebibyte, connectionParts: 1 });
  const writer = new ReplyWriter(
    socket,
    {},
    { clock: new ManualClock(), statistics: new Statistics(), memory },
  );

  client.resume();
  writer.add([Buffer.alloc(16 * mebibyte)]);
  await writer.room();
  assert.deepEqual([socket.destroyed, memory.taken], [false, 0]);

  client.pause();
  writer.add([Buffer.alloc(64 * mebibyte)]);
  await writer.room();
  assert.deepEqual([socket.destroyed, memory.taken], [true, 0]);
  client.destroy();
  server.close();
});
