import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { test } from 'node:test';
import { type ApiMethod, FairPool } from '@quorate/api';
import { RecordingLogger } from '@quorate/api/testing';
import { kvService, PutRequest, PutResponse } from '@quorate/protocol';
import { ManualClock } from '@quorate/replica/testing';
import { divideBudget } from '../../configuration/memory-budget.ts';
import { Listener } from '../../network/listen/listener.ts';
import { TestClient } from '../../testing/test-client.ts';
import { until } from '../../testing/until.ts';
import { ClientPort } from '../client-port.ts';
import { HttpServer } from '../http/http-server.ts';
import { JoinWait } from './join-wait.ts';
import { WaitingPorts } from './waiting-ports.ts';

const refusal = 'quorate: the member has not joined its cluster yet: n2 is silent';
const put = PutRequest.create({ key: Buffer.from('key') });

/** Counts the requests that are held until the end of an ordinary start, whose timers are the only ones of that length. */
class HoldCountingClock extends ManualClock {
  holds = 0;

  override setTimer(delayMs: number, callback: () => void) {
    if (delayMs === 9_000) this.holds += 1;
    return super.setTimer(delayMs, callback);
  }
}

async function waitingMember() {
  const clock = new HoldCountingClock();
  const logger = new RecordingLogger();
  const listener = await Listener.open({
    urls: ['http://127.0.0.1:0'],
    option: 'urls',
    connectionsMax: 64,
    clock,
  });
  const unused = { serve: () => undefined };
  const waiting = new WaitingPorts({
    ports: {
      listenClientUrls: listener,
      listenClientHttpUrls: unused,
      listenMetricsUrls: unused,
      memcachedUrl: unused,
    },
    clock,
    logger,
    budget: divideBudget(256 * 1024 * 1024),
    maxRequestBytes: 1024,
  });
  waiting.report('an earlier reason');
  waiting.report('n2 is silent');
  await clock.advance(1_000);
  const [url = ''] = listener.urls;
  const client = new TestClient(url);
  const front = new ClientPort({
    clock,
    connections: new FairPool({ size: 64, connectionParts: 1 }),
    http1: new HttpServer(async (_request, response) => response.end('served'), { clock, logger }),
    http2: { accept: (socket) => socket.end('greeted'), stop: () => undefined },
    silenceMaxMs: 10_000,
  });
  const answer = async () => PutResponse.encode(PutResponse.create()).finish();
  const method: ApiMethod = { path: kvService.methods.put.path, kind: 'unary', invoke: answer, call: answer };
  return {
    clock,
    url,
    client,
    join() {
      listener.serve((socket) => front.accept(socket));
      waiting.handOver('listenClientUrls', { front, methods: new Map([[method.path, method]]) });
    },
    async [Symbol.asyncDispose]() {
      client.close();
      waiting.stop();
      front.stop();
      const closed = listener.close(clock, 0);
      await clock.advance(1);
      await closed;
    },
  };
}

test('a member that waits to join is alive but not ready, and tells its state at once', async () => {
  await using member = await waitingMember();
  const get = async (path: string, method = 'GET') => {
    const response = await fetch(member.url + path, { method });
    return [response.status, await response.text()];
  };
  assert.deepEqual(await get('/livez?exclude=disk'), [200, 'ok\n']);
  assert.deepEqual(await get('/readyz'), [503, `[-]joined failed: ${refusal}\n`]);
  assert.deepEqual(await get('/health'), [503, JSON.stringify({ health: 'false', reason: refusal })]);
  assert.deepEqual(await get('/v3/maintenance/status', 'POST'), [
    503,
    JSON.stringify({ error: refusal, message: refusal, code: 14 }),
  ]);
  await assert.rejects(member.client.maintenance.status({}), { code: 14, details: refusal });
});

test('calls are refused with the reason and without effect when they have waited in vain', async () => {
  await using member = await waitingMember();
  const failed = member.client.kv.put(put).catch((error: unknown) => error);
  const answered = fetch(`${member.url}/v3/kv/put`, { method: 'POST', body: '{}' });
  await until('both are held', () => member.clock.holds === 2);
  await member.clock.advance(9_000);
  const { code, details, metadata } = await failed;
  assert.deepEqual([code, details, metadata.get('quorate-outcome')], [14, refusal, ['none']]);
  const { status, headers } = await answered;
  assert.deepEqual([status, headers.get('quorate-outcome')], [503, 'none']);
});

test('calls succeed if the member joins meanwhile, and a client in Go gets its handshake only then', async () => {
  await using member = await waitingMember();
  const go = connect(Number(new URL(member.url).port), '127.0.0.1');
  let received = '';
  go.on('data', (bytes) => (received += bytes));
  go.write(
    Buffer.concat([
      Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
      Buffer.from('000000040000000000', 'hex'),
    ]),
  );
  const written = member.client.kv.put(put);
  const answered = fetch(`${member.url}/v3/kv/put`, { method: 'POST', body: '{}' });
  await until('both are held', () => member.clock.holds === 2);
  assert.equal(received, '');
  member.join();
  await written;
  assert.equal(await (await answered).text(), 'served');
  await until('the successor has greeted it', () => received === 'greeted');
});

test("a call hears the reason before its timeout, and Quorate's client soon tries another member", async () => {
  const clock = new ManualClock();
  const wait = new JoinWait(clock, '');
  const holds = (isOwn: boolean) => [null, 1_000, 60_000].map((timeoutMs) => wait.holdMs(timeoutMs, isOwn));
  assert.deepEqual(holds(false), [10_000, 900, 10_000]);
  assert.deepEqual(holds(true), [1_250, 900, 5_000]);
  await clock.advance(60_000);
  assert.deepEqual(holds(false), [1_250, 900, 1_250]);
});
