import assert from 'node:assert/strict';
import { once } from 'node:events';
import {
  constants,
  createServer as createHttp2Server,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import test, { type TestContext } from 'node:test';
import { OperationMethod } from '@quorate/protocol';
import { type Settings, toSettings } from '../client-options.ts';
import type { UnaryResult } from './connection.ts';
import { renewalPath } from './first-answer.ts';
import { NetworkConnection } from './network-connection.ts';

const minutes = 600_000;
const answerHead: OutgoingHttpHeaders = { ':status': 200, 'content-type': 'application/grpc' };

/** A message in the framing of gRPC. */
function frameMessage(message: Buffer): Buffer {
  return Buffer.concat([Uint8Array.of(0, 0, 0, 0, message.length), message]);
}

/** Opens a connection to an HTTP/2 server whose `answer` handles each request. */
async function connectTo(
  context: TestContext,
  answer: (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void | Promise<void>,
  settings: Partial<Settings> = {},
): Promise<NetworkConnection> {
  const server = createHttp2Server();
  server.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
    stream.on('error', () => undefined);
    void answer(stream, headers);
  });
  server.on('sessionError', () => undefined);
  return connectToServer(context, server, settings);
}

async function connectToServer(
  context: TestContext,
  server: Server,
  settings: Partial<Settings> = {},
): Promise<NetworkConnection> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const defaults = toSettings({ endpoints: `localhost:${port}` });
  const [endpoint] = defaults.endpoints;
  assert.ok(endpoint !== undefined);
  const connection = new NetworkConnection(endpoint, { ...defaults, ...settings });
  context.after(async () => {
    connection.close();
    server.close();
    await once(server, 'close');
  });
  assert.equal(await connection.connect(minutes, undefined), 'ready');
  return connection;
}

function ask(
  connection: NetworkConnection,
  body = Buffer.from('question'),
  operation: OperationMethod | null = null,
): Promise<UnaryResult> {
  return connection.unary({
    path: '/a.Service/Method',
    body,
    timeoutMs: minutes,
    signal: undefined,
    session: null,
    operation,
  });
}

/** Answers with a message and a status. */
function succeed(stream: ServerHttp2Stream, message: string): void {
  stream.respond(answerHead, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
  stream.end(frameMessage(Buffer.from(message)));
}

/** The failure of one call, as one line. */
async function failureOf(answered: Promise<UnaryResult>): Promise<string> {
  const result = await answered;
  assert.ok(!result.ok, 'it must fail');
  const { grpcCode, details, statedOutcome, neverSent } = result.failure;
  return `${grpcCode} ${details}, ${statedOutcome ?? 'no outcome'}, ${neverSent ? 'never sent' : 'sent'}`;
}

test('a request and its answer are framed messages, however they are split into packets', async (context) => {
  const requests: string[] = [];
  const connection = await connectTo(context, async (stream, headers) => {
    const chunks: Buffer[] = [];
    for await (const chunk of stream) chunks.push(chunk as Buffer);
    requests.push(
      `${headers[':path']} ${String(headers['grpc-timeout'])} ${Buffer.concat(chunks).toString('latin1')}`,
    );
    stream.respond(answerHead, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
    for (const byte of frameMessage(Buffer.from('answer'))) {
      await new Promise((sent) => stream.write(Uint8Array.of(byte), sent));
    }
    stream.end();
  });
  const result = await ask(connection);
  assert.equal(result.ok && Buffer.from(result.body).toString(), 'answer');
  assert.deepEqual(requests, ['/a.Service/Method 599500m \0\0\0\0\bquestion']);
});

test('a failure is in the trailers, or in the headers of an answer without a body', async (context) => {
  const status = { 'grpc-status': '14', 'grpc-message': 'kein F%C3%BChrer 100%', 'quorate-outcome': 'none' };
  const connection = await connectTo(context, (stream, headers) => {
    if (headers[':path'] === '/a.Service/Method') {
      stream.respond({ ...answerHead, ...status }, { endStream: true });
      return;
    }
    stream.respond(answerHead, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ ...status, 'grpc-message': 'F%C3%BChrer' }));
    stream.write(frameMessage(Buffer.from('one')));
    stream.end(frameMessage(Buffer.from('two')));
  });
  assert.equal(await failureOf(ask(connection)), '14 kein F%C3%BChrer 100%, none, sent');
  const messages = connection.openStream('/a.Service/Stream', false).messages();
  assert.equal(String(Buffer.from((await messages.next()).value as Uint8Array)), 'one');
  assert.equal(String(Buffer.from((await messages.next()).value as Uint8Array)), 'two');
  assert.deepEqual(await messages.next(), {
    done: true,
    value: { grpcCode: 14, details: 'Führer', isStated: true, statedOutcome: 'none', neverSent: false },
  });
});

test('only a request that the server did not process counts as not sent', async (context) => {
  const resets = [
    constants.NGHTTP2_REFUSED_STREAM,
    constants.NGHTTP2_INTERNAL_ERROR,
    constants.NGHTTP2_CANCEL,
    constants.NGHTTP2_ENHANCE_YOUR_CALM,
  ];
  const connection = await connectTo(context, (stream) => stream.close(resets.shift()));
  const refused = '14 the request was turned away before anything was done with it, no outcome, never sent';
  assert.equal(await failureOf(ask(connection)), refused);
  assert.equal(await failureOf(ask(connection)), '13 Received RST_STREAM with code 2, no outcome, sent');
  assert.equal(await failureOf(ask(connection)), '1 Received RST_STREAM with code 8, no outcome, sent');
  assert.equal(await failureOf(ask(connection)), '8 Received RST_STREAM with code 11, no outcome, sent');
  assert.equal(connection.isReady, true, 'all that concerned the streams alone');
});

test('a server that shuts down answers the calls that it has begun, and others go to a new connection', async (context) => {
  const begun: ServerHttp2Stream[] = [];
  const connection = await connectTo(context, (stream) => {
    if (begun.length > 2) succeed(stream, 'the successor');
    begun.push(stream);
    if (begun.length === 2) stream.session?.goaway(constants.NGHTTP2_NO_ERROR, begun[0]?.id);
  });
  const first = ask(connection);
  while (begun.length === 0) await new Promise(setImmediate);
  assert.match(await failureOf(ask(connection)), /never sent$/);
  assert.equal(connection.isReady, false);
  assert.match(await failureOf(ask(connection)), /never sent$/, 'there is no connection to send it on');
  succeed(begun[0] as ServerHttp2Stream, 'the leaving one');
  const answer = await first;
  assert.equal(answer.ok && Buffer.from(answer.body).toString(), 'the leaving one');
  begun.push(begun[0] as ServerHttp2Stream);
  assert.equal(await connection.connect(minutes, undefined), 'ready');
  const next = await ask(connection);
  assert.equal(next.ok && Buffer.from(next.body).toString(), 'the successor');
});

test('a member that refuses the user of a stream of operations has executed none of them', async (context) => {
  const refusals = [
    { 'grpc-status': '7', 'grpc-message': 'etcdserver: permission denied' },
    { 'grpc-status': '3', 'grpc-message': 'etcdserver: user name is empty' },
    {
      'grpc-status': '14',
      'grpc-message': 'quorate: the login with which the stream was opened has ended',
    },
  ];
  const connection = await connectTo(context, (stream) => {
    const status = { ...refusals.shift(), 'quorate-outcome': 'none' };
    stream.respond({ ...answerHead, ...status }, { endStream: true });
  });
  const put = (): Promise<UnaryResult> => ask(connection, Buffer.from('put'), OperationMethod.PUT);
  assert.equal(await failureOf(put()), '7 etcdserver: permission denied, none, sent');
  assert.equal(await failureOf(put()), '3 etcdserver: user name is empty, none, sent');
  assert.match(await failureOf(put()), /has ended, unknown, sent$/, 'it was served before');
});

test('an answer that is too large is refused before all of it has arrived', async (context) => {
  const connection = await connectTo(
    context,
    (stream) => {
      stream.respond(answerHead);
      stream.write(Uint8Array.of(0, 0, 0, 4, 1));
    },
    { responseMaxBytes: 1_024 },
  );
  const refusal = '8 Received message larger than max (1025 vs 1024), no outcome, sent';
  assert.equal(await failureOf(ask(connection)), refusal);
  const { value } = await connection.openStream('/a.Service/Stream', false).messages().next();
  assert.equal((value as { grpcCode: number }).grpcCode, 8);
});

test('an answer that is not gRPC is reported as such', async (context) => {
  const answers: ((stream: ServerHttp2Stream) => void)[] = [
    (stream) => stream.respond({ ':status': 503 }, { endStream: true }),
    (stream) => {
      stream.respond(answerHead);
      stream.end('<html>');
    },
    (stream) => {
      stream.respond(answerHead, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      stream.end();
    },
  ];
  const connection = await connectTo(context, (stream) => answers.shift()?.(stream));
  assert.match(await failureOf(ask(connection)), /^14 HTTP status 503/);
  assert.match(await failureOf(ask(connection)), /^13 a gRPC message starts with 0 or 1/);
  assert.match(await failureOf(ask(connection)), /^13 what came is not exactly one gRPC message/);
});

test('the server is told that a call was cancelled', async (context) => {
  const resets: number[] = [];
  const connection = await connectTo(context, (stream) => {
    stream.once('close', () => resets.push(stream.rstCode ?? 0));
  });
  const stream = connection.openStream('/a.Service/Stream', false);
  const end = stream.messages().next();
  stream.cancel();
  assert.equal(((await end).value as { grpcCode: number }).grpcCode, 1);
  while (resets.length === 0) await new Promise(setImmediate);
  assert.deepEqual(resets, [constants.NGHTTP2_CANCEL]);
});

/** A server that sends its settings and then reads nothing, like a host that no longer answers. */
function vanished(context: TestContext): Server {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    const emptySettings = Uint8Array.of(0, 0, 0, 4, 0, 0, 0, 0, 0);
    socket.on('error', () => undefined);
    socket.write(emptySettings);
    socket.pause();
  });
  context.after(() => {
    for (const socket of sockets) socket.destroy();
  });
  return server;
}

test('a call ends at its time limit on a connection that accepts no more bytes', async (context) => {
  const connection = await connectToServer(context, vanished(context));
  const body = Buffer.alloc(16 * 1024 * 1024);
  const attempt = { path: '/a.Service/Method', body, timeoutMs: 50, signal: undefined, session: null };
  assert.equal(
    await failureOf(connection.unary({ ...attempt, operation: null })),
    '4 no answer within 50 ms: flow control held back a part of the request, no outcome, sent',
  );
  assert.equal(
    await failureOf(connection.unary({ ...attempt, operation: OperationMethod.PUT_MANY })),
    '4 no answer within 50 ms: flow control held back this request or later ones, no outcome, sent',
  );
});

test('a call that ends at its time limit says that its request was sent', async (context) => {
  const connection = await connectTo(context, () => undefined);
  const attempt = { path: '/a.Service/Method', body: Buffer.from('a'), signal: undefined, session: null };
  const late = connection.unary({ ...attempt, timeoutMs: 50, operation: null });
  assert.equal(await failureOf(late), '4 no answer within 50 ms: the request was sent, no outcome, sent');
});

test('a ping detects a host that stops answering during a call', async (context) => {
  const keepalive = { keepaliveTimeMs: 20, keepaliveTimeoutMs: 20 };
  const connection = await connectToServer(context, vanished(context), keepalive);
  assert.equal(await failureOf(ask(connection)), '14 the connection was lost, no outcome, sent');
  assert.equal(connection.isReady, false);
});

test('a renewal at a member ends its request without waiting for the answer', async (context) => {
  const isOrigin = 0xf051;
  const settings = { enablePush: false, customSettings: { [isOrigin]: 1 } };
  const server = createHttp2Server({ settings }, (request, response) => {
    request.resume().once('end', () => {
      response.writeHead(200, { 'content-type': 'application/grpc' }).addTrailers({ 'grpc-status': '0' });
      response.end(frameMessage(Buffer.from('renewed')));
    });
  });
  const connection = await connectToServer(context, server);
  const attempt = { path: renewalPath, body: Buffer.from('id'), timeoutMs: 10_000 };
  assert.ok((await connection.unary({ ...attempt, signal: undefined, session: null, operation: null })).ok);
});
