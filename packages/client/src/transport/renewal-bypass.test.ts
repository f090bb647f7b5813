import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Http2Session } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { sendQueue } from '@quorate/grpc/send-queue';
import { LeaseKeepAliveResponse } from '@quorate/protocol';
import { QuorateClient } from '../quorate-client.ts';
import { RenewalBypass } from './renewal-bypass.ts';

test('a renewal passes a full queue and a clogged connection, and its own connection ends', async (context) => {
  const body = LeaseKeepAliveResponse.encode(LeaseKeepAliveResponse.create({ ID: 1n, TTL: 60 })).finish();
  const sessions: Http2Session[] = [];
  const closed = Promise.withResolvers<void>();
  const server = createServer();
  server.on('session', (session) => {
    if (sessions.push(session) === 2) session.on('close', closed.resolve);
  });
  server.on('stream', (stream) => {
    // The client resets its connections when it closes them.
    stream.on('error', () => undefined);
    if (stream.session === sessions[0]) return;
    stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
    stream.resume().end(Uint8Array.of(0, 0, 0, 0, body.length, ...body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => {
    for (const session of sessions) session.destroy();
    server.close();
  });
  const endpoints = [`127.0.0.1:${(server.address() as AddressInfo).port}`];
  await using client = new QuorateClient({
    endpoints,
    callsMax: 1,
    queuedCallsMax: 0,
    hedging: false,
    timeoutMs: 60_000,
  });
  const bulk = assert.rejects(client.count({ prefix: 'k'.repeat(100_000) }), { code: 'client-closed' });
  await once(server, 'stream');
  assert.equal(await client.renewLease(1n), 60);
  await closed.promise;
  await client.close();
  await bulk;
});

test('a renewal leaves before the next step of the program, also when no early run is left', async () => {
  const order = [];
  const main = {
    askAlone: () =>
      new Promise((resolve) => sendQueue.addFlush(() => resolve({ ok: order.push('sent') > 0 }))),
  };
  const bypass = new RenewalBypass(() => assert.fail('no second connection is needed'));
  const step = setImmediate().then(() => order.push('step'));
  // Each round is like the timer of one lease, and comes in a callback of the same iteration.
  for (let lease = 0; lease < 100; lease += 1) await bypass.ask(main, { timeoutMs: 60_000 }, null);
  await step;
  assert.equal(order.indexOf('step'), 100);
});
