import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { FairPool, Reservation } from '@quorate/api';
import { RecordingLogger } from '@quorate/api/testing';
import { ManualClock } from '@quorate/replica/testing';
import { idleMaxMs, idleMinMs } from '../../network/listen/idle-connections.ts';
import { Listener } from '../../network/listen/listener.ts';
import { SystemClock } from '../../platform/system-clock.ts';
import { until } from '../../testing/until.ts';
import { ClientPort } from '../client-port.ts';
import { readBody } from '../gateway/request-body.ts';
import type { HttpRequest, HttpResponse } from '../http-messages.ts';
import { HttpServer } from './http-server.ts';

/** Only the time is simulated: iterations of the event loop pass by themselves, as sockets need them. */
class TurningClock extends ManualClock {
  override defer(callback: () => void): void {
    new SystemClock().defer(callback);
  }
}

type Client = { readonly socket: Socket; readonly served: Socket; text: string; hasEnded: boolean };

/** A port whose routes echo the request. The test answers those with `hold` or `lock` in the path by itself. */
async function openPort({ connectionsMax = 100, poolSize = 100 } = {}) {
  const clock = new TurningClock();
  const started: string[] = [];
  const held: HttpResponse[] = [];
  const memory = new FairPool({ size: 1_000_000, connectionParts: 1 });
  const handle = async (request: HttpRequest, response: HttpResponse): Promise<void> => {
    const { method, url = '', headers, socket } = request;
    started.push(url);
    if (/hold|lock/.test(url)) {
      held.push(response);
      return;
    }
    const limits = { maxBytes: 100, reservation: new Reservation(memory, socket), clock, timeoutMs: 10_000 };
    try {
      const body = method === 'GET' ? '' : await readBody(request, limits);
      response.end(`<${headers.host} ${url} ${body.toString()}>`);
    } catch (error) {
      response.writeHead(413, { connection: 'close' });
      response.end(String(error));
    }
  };
  const http = new HttpServer(handle, { clock, logger: new RecordingLogger() });
  const connections = new FairPool({ size: poolSize, connectionParts: 1 });
  const port = new ClientPort({ clock, connections, http1: http, http2: http, silenceMaxMs: idleMaxMs });
  const listener = await Listener.open({
    urls: ['http://127.0.0.1:0'],
    option: 'test',
    connectionsMax,
    clock,
  });
  const accepted: Socket[] = [];
  listener.serve((socket) => {
    accepted.push(socket);
    port.accept(socket);
  });
  const sockets: Socket[] = [];
  const open = (): Socket => {
    const socket = connect({
      port: Number(new URL(listener.urls[0] ?? '').port),
      host: '127.0.0.1',
      allowHalfOpen: true,
      noDelay: true,
    });
    sockets.push(socket.on('error', () => socket.destroy()));
    return socket;
  };
  const dial = async (bytes = ''): Promise<Client> => {
    const socket = open();
    await until('it is accepted', () => accepted.length > 0);
    const client = { socket, served: accepted.pop() as Socket, text: '', hasEnded: false };
    socket.on('data', (chunk) => (client.text += chunk)).on('end', () => (client.hasEnded = true));
    await send(client, bytes);
    return client;
  };
  const ask = async (bytes: string): Promise<string> => {
    const client = await dial(bytes);
    client.socket.end();
    await until('the member has closed', () => client.hasEnded);
    return client.text;
  };
  const dispose = async (): Promise<void> => {
    for (const socket of sockets) socket.destroy();
    await listener.close(new SystemClock(), 0);
    await until('nothing is left', () => clock.pendingTimers + connections.taken + memory.taken === 0);
  };
  return { clock, started, held, port, open, dial, ask, [Symbol.asyncDispose]: dispose };
}

async function send({ socket, served }: Client, bytes: string): Promise<void> {
  socket.write(bytes);
  await until('the bytes have arrived', () => served.destroyed || served.bytesRead === socket.bytesWritten);
}

const head = (line: string, ...fields: string[]): string =>
  [`${line} HTTP/1.1`, 'Host: h', ...fields, '', ''].join('\r\n');
const echoes = (text: string): string[] => text.match(/<[^>]*>/g) ?? [];
const statuses = (text: string): number[] =>
  [...text.matchAll(/HTTP\/1\.1 (\d+) /g)].map(([, code]) => Number(code));

test('a used and a silent connection stay open for more than ten minutes, and not for ever', async () => {
  await using port = await openPort();
  const clients = [await port.dial(), await port.dial(`${head('GET /a')}\r\n`)];
  await until('it is answered', () => clients[1]?.text.endsWith('>') === true);
  assert.doesNotMatch(clients[1]?.text ?? '', /keep-alive: /i);
  assert.ok(!clients[1]?.served.timeout, 'Node has no timer of its own');
  await port.clock.advance(610_000);
  assert.ok(clients.every(({ served }) => !served.destroyed));
  await port.clock.advance(10_000);
  assert.ok(clients.every(({ served }) => served.destroyed));
});

test('a request that has begun has ten seconds, however it trickles', async () => {
  await using port = await openPort();
  const slow = await port.dial(`${head('GET /a')}GET /b HT`);
  const undecided = await port.dial('P');
  const unread = await port.dial(`${head('GET /c', 'Content-Length: 5')}x`);
  await port.clock.advance(9_000);
  await Promise.all([send(slow, 'TP/1.1\r\n'), send(undecided, 'R'), send(unread, 'x')]);
  assert.ok(![slow, undecided, unread].some(({ hasEnded }) => hasEnded));
  await port.clock.advance(1_000);
  await until('all are closed', () => [slow, undecided, unread].every(({ hasEnded }) => hasEnded));
  assert.deepEqual([statuses(slow.text), statuses(unread.text)], [[200, 408], [200]]);
  await port.clock.advance(10_000);
  assert.ok(slow.served.destroyed, 'a client that keeps its side open is not waited for');
});

for (const [name, limits] of Object.entries({ port: { connectionsMax: 3 }, address: { poolSize: 6 } })) {
  test(`at the limit of its ${name}, a new connection replaces the one that has been idle longest`, async () => {
    await using port = await openPort(limits);
    const busy = await port.dial(head('GET /hold'));
    const used = await port.dial(head('GET /a'));
    await port.clock.advance(1);
    const silent = await port.dial();
    await port.clock.advance(idleMinMs);
    const closed = (): boolean[] => [busy, used, silent].map(({ served }) => served.destroyed);
    await port.dial(head('GET /b'));
    assert.deepEqual(closed(), [false, true, false]);
    await port.dial(head('GET /c'));
    assert.deepEqual(closed(), [false, true, true]);
    await once(port.open().resume(), 'end');
    assert.deepEqual(port.started, ['/hold', '/a', '/b', '/c']);
  });
}

test('a pipelined request starts after the response before it, wherever the packets end', async () => {
  await using port = await openPort();
  const upgrade = ['Connection: Upgrade, HTTP2-Settings', 'Upgrade: h2c', 'HTTP2-Settings: AAMAAABk'];
  const bytes = [
    `${head('PUT /1', 'Content-Length: 5')}\r\n\r\nx`,
    `${head('PUT /2', 'Transfer-Encoding: chunked')}2;a=b\r\n\r\n\r\n0\r\n\r\n`,
    `${head('PUT /3', 'Transfer-Encoding: chunked')}1\r\ny\r\n0\r\nTrailer: z\r\n\r\n\r\n`,
    `${head('GET /4', 'Content-Length: 2')}no`,
    `${head('PUT /5', 'Content-Length: 1', ...upgrade)}u`,
    head('GET /6', ...upgrade),
    head('GET /7'),
  ].join('');
  const expected = ['/1 \r\n\r\nx', '/2 \r\n', '/3 y', '/4 ', '/5 u', '/6 ', '/7 '].map(
    (each) => `<h ${each}>`,
  );
  const client = await port.dial();
  for (let cut = 0; cut < bytes.length; cut += 1) {
    // Other places are in the middle of a line.
    if (!/[\r\n]/.test(bytes.slice(Math.max(0, cut - 2), cut + 2))) continue;
    client.text = '';
    await send(client, bytes.slice(0, cut));
    await send(client, bytes.slice(cut));
    await until('all are answered', () => client.served.destroyed || client.text.endsWith('/7 >'));
    assert.deepEqual(echoes(client.text), expected, `cut at ${cut}`);
  }
  port.started.length = 0;
  await send(client, head('PUT /hold') + head('GET /behind'));
  assert.deepEqual(port.started, ['/hold']);
  port.held[0]?.end();
  await until('the next has started', () => port.started.length === 2);
});

test('pipelined writes run together, and a read runs alone', async () => {
  await using port = await openPort();
  const lines = ['PUT /kv/hold', 'POST /v3/kv/put', 'DELETE /kv/a', 'GET /kv/hold', 'PUT /kv/b'];
  const client = await port.dial(lines.map((line) => head(line)).join(''));
  await until('the writes run', () => port.started.length >= 3);
  assert.equal(port.started.length, 3);
  port.held[0]?.end('<write>');
  await until('the read runs', () => port.held.length === 2);
  assert.equal(port.started.length, 4);
  port.held[1]?.end('<read>');
  await until('all are answered', () => echoes(client.text).length === 5);
  assert.equal(echoes(client.text).join(''), '<write><h /v3/kv/put ><h /kv/a ><read><h /kv/b >');
});

test('only so many writes run, and all of them end with their connection', async () => {
  await using port = await openPort();
  const { served } = await port.dial(head('PUT /kv/hold').repeat(300));
  await until('the queue is full', () => port.held.length >= 256);
  let closed = 0;
  for (const response of port.held) response.once('close', () => (closed += 1));
  served.destroy();
  await until('all have ended', () => closed >= 256);
  assert.equal(port.held.length, 256);
});

test('running writes get their responses before a refusal or a stop closes the connection', async () => {
  await using port = await openPort();
  const writes = head('PUT /kv/a').repeat(2);
  const badChunk = `${head('PUT /kv/b', 'Transfer-Encoding: chunked')}z\r\n`;
  for (const bad of ['?\r\n\r\n', head('PUT /kv/b', 'Host: other'), badChunk]) {
    assert.deepEqual(statuses(await port.ask(writes + bad + head('PUT /kv/behind'))), [200, 200, 400], bad);
  }
  assert.deepEqual(statuses(await port.ask(`${writes}PUT /kv`)), [200, 200, 400]);
  assert.deepEqual(statuses(await port.ask(writes + head('CONNECT h:1'))), [200, 200, 501]);
  await port.ask(writes + head('PUT /kv/a', 'Connection: close') + head('PUT /kv/behind'));
  const client = await port.dial(head('PUT /kv/hold').repeat(2) + head('GET /kv/behind'));
  await until('both run', () => port.held.length === 2);
  port.port.stop();
  for (const response of port.held) response.end();
  await until('it is closed', () => client.hasEnded);
  assert.deepEqual(statuses(client.text), [200, 200]);
  assert.ok(!port.started.includes('/kv/behind'));
});

test('a connection serves any number of requests', async () => {
  await using port = await openPort();
  const client = await port.dial();
  client.socket.end(head('GET /a', `Filler: ${'x'.repeat(200)}`).repeat(1_500));
  await until('the member has closed', () => client.hasEnded);
  assert.equal(echoes(client.text).length, 1_500);
});

test('a client that pipelines and never reads is not read either, and is closed', async () => {
  await using port = await openPort();
  const { socket, served } = await port.dial();
  socket.pause().write(head('GET /hold').repeat(200_000));
  for (let count = 1; count <= 50; count += 1) {
    await until('the next has started', () => port.held.length === count);
    port.held.at(-1)?.end(count === 50 ? Buffer.alloc(32 * 1024 * 1024) : '');
  }
  for (let checks = 0; checks < 10 && !served.destroyed; checks += 1) await port.clock.advance(60_000);
  assert.ok(served.destroyed);
  assert.equal(port.started.length, 50);
  assert.ok(served.bytesRead < 512 * 1024, `${served.bytesRead} bytes were read`);
});

test('a stream stays while its client does, and what waits behind it never runs', async () => {
  await using port = await openPort();
  const client = await port.dial(head('GET /hold') + head('PUT /behind'));
  port.held[0]?.write('event');
  await port.clock.advance(3_600_000);
  assert.ok(!client.served.destroyed);
  client.socket.end();
  await until('the stream is closed', () => port.held[0]?.destroyed === true);
  assert.deepEqual(port.started, ['/hold']);
});

test('nothing runs after Connection: close, whichever side says it', async () => {
  await using port = await openPort();
  await port.ask(head('GET /a', 'Connection: close') + head('PUT /behind'));
  await port.ask(`GET /b HTTP/1.0\r\n\r\n${head('PUT /behind')}`);
  await port.ask(`${head('PUT /c', 'Content-Length: 101')}${'x'.repeat(101)}${head('PUT /behind')}`);
  assert.deepEqual(port.started, ['/a', '/b', '/c']);
});

test('a stop closes idle connections, and announces the close in a running response', async () => {
  await using port = await openPort();
  const idle = [await port.dial(), await port.dial(head('GET /a'))];
  const busy = await port.dial(head('GET /hold') + head('PUT /behind'));
  port.port.stop();
  assert.ok(idle.every(({ served }) => served.destroyed));
  port.held[0]?.end('<done>');
  await until('it is closed', () => busy.hasEnded);
  assert.match(busy.text, /connection: close\r\n[^]*<done>$/i);
  assert.deepEqual(port.started, ['/a', '/hold']);
});

test('a client that has ended its side gets a response that comes soon, but no lock', async () => {
  await using port = await openPort();
  const clients: Client[] = [];
  for (const path of ['/hold', '/hold', '/v3/lock/lock']) clients.push(await port.dial(head(`POST ${path}`)));
  for (const { socket } of clients) socket.end();
  await until('all have ended', () => clients.every(({ served }) => served.readableEnded));
  assert.deepEqual(
    clients.map(({ served }) => served.destroyed),
    [false, false, true],
  );
  port.held[0]?.end('<late>');
  await until('it is closed', () => clients[0]?.hasEnded === true);
  assert.deepEqual(echoes(clients[0]?.text ?? ''), ['<late>']);
  await port.clock.advance(2_000);
  assert.ok(clients[1]?.served.destroyed);
});

test('a request ends at once when its client gives up waiting', async () => {
  await using port = await openPort();
  const client = await port.dial(head('PUT /hold') + head('PUT /behind'));
  await port.clock.advance(500);
  client.socket.destroy();
  await until('the request has ended', () => port.held[0]?.destroyed === true);
  assert.deepEqual(port.started, ['/hold']);
});

test('a client that sends its whole body before it reads gets the refusal', async () => {
  await using port = await openPort();
  const body = Buffer.alloc(16 * 1024 * 1024);
  const socket = port.open();
  socket.write(head('PUT /a', `Content-Length: ${body.length}`));
  assert.ifError(await new Promise((resolve) => socket.write(body, resolve)));
  assert.deepEqual(statuses((await socket.toArray()).join('')), [413]);
});

test('100 Continue is sent only for a body that is wanted', async () => {
  await using port = await openPort();
  const wanted = await port.dial(head('PUT /a', 'Expect: 100-continue', 'Content-Length: 1'));
  await until('it may continue', () => wanted.text !== '');
  await send(wanted, 'x');
  await until('it is answered', () => wanted.text.endsWith('x>'));
  assert.deepEqual(statuses(wanted.text), [100, 200]);
  assert.deepEqual(
    statuses(await port.ask(head('PUT /a', 'Expect: 100-continue', 'Content-Length: 101'))),
    [413],
  );
});

test("Java's client gets 100 Continue also before a refusal", async () => {
  await using port = await openPort();
  const fields = ['Expect: 100-Continue', 'Content-Length: 101', 'User-Agent: Java-http-client/17'];
  assert.deepEqual(statuses(await port.ask(head('PUT /a', ...fields))), [100, 413]);
});

test('a target in absolute form names the host, and its path stays as it is', async () => {
  await using port = await openPort();
  const text = await port.ask(
    head('GET HTTP://other:1/kv//a/../b?c') + head('GET http://other?c') + head('OPTIONS *'),
  );
  assert.deepEqual(echoes(text), ['<other:1 /kv//a/../b?c >', '<other /?c >']);
  assert.deepEqual(statuses(text), [200, 200, 200]);
});

test('a request that breaks the rules is told why, and is the last of its connection', async () => {
  await using port = await openPort();
  const cases: readonly (readonly [string, number, RegExp])[] = [
    ['GET /a HTTP/1.1\r\n\r\n', 400, /one header Host/],
    [head('GET /a', 'host: other'), 400, /one header Host/],
    ['GET /a HTTP/1.1\r\nHost: a b\r\n\r\n', 400, /must be a host/],
    ['GET /a HTTP/1.1\nHost: h\n\n', 400, /not valid/],
    ['GET /a HTTP/2.0\r\nHost: h\r\n\r\n', 505, /preface/],
    [head('GET /a', 'Name : value'), 400, /not valid/],
    [head('GET /a', 'Name: value', ' folded'), 400, /not valid/],
    [head('GET /a', `Long: ${'x'.repeat(20_000)}`), 431, /16384 bytes/],
    [head('PUT /a', 'Content-Length: 1', 'Content-Length: 2'), 400, /Content-Length/],
    [head('PUT /a', 'Content-Length: 1', 'Transfer-Encoding: chunked'), 400, /Content-Length/],
    [head('PUT /a', 'Transfer-Encoding: gzip, chunked'), 501, /only be chunked/],
    ['PUT /a HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n', 400, /HTTP\/1.0/],
    [head('PUT /a', 'Expect: more'), 417, /100-continue/],
    [head('CONNECT h:1'), 501, /no proxy/],
    [`${head('PUT /body', 'Transfer-Encoding: chunked')}z\r\n`, 400, /chunk size/],
    [head('PUT /body', 'Content-Length: 99'), 400, /before the request was complete/],
  ];
  for (const [bytes, status, message] of cases) {
    const text = await port.ask(head('GET /before') + bytes + head('GET /behind'));
    assert.deepEqual(statuses(text), [200, status], bytes.slice(0, 80));
    const [, headers = '', body = ''] = text.split('\r\n\r\n');
    assert.match(headers, /\r\ndate: .* GMT\r\nconnection: close$/);
    assert.match((JSON.parse(body) as { error: string }).error, message);
  }
  assert.deepEqual(new Set(port.started), new Set(['/before', '/body']));
});
