import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { connect as connectSecurely } from 'node:tls';
import { FairPool, type ApiMethod } from '@quorate/api';
import { CertificateAuthority } from '@quorate/certificates';
import { NodeFileSystem } from '@quorate/storage/node';
import { parseConfiguration } from '../configuration/parse-configuration.ts';
import { GrpcServer } from '../fronts/grpc/grpc-server.ts';
import { HttpServer } from '../fronts/http/http-server.ts';
import { ClientPort } from '../fronts/client-port.ts';
import { Listener } from './listen/listener.ts';
import { MemberSecurity } from './member-security.ts';
import { SystemClock } from '../platform/system-clock.ts';
import { certifiedNameOf } from './tls/certified-name.ts';
import { TestCredentials } from './tls/testing/test-credentials.ts';

const authority = CertificateAuthority.create();
const alice = authority.issueClient('alice');
const client = { ca: authority.certificate, cert: alice.certificate, key: alice.key };

/** A port that tells both gRPC and HTTP/1.1 clients the names in their certificates. */
async function tellNames(context: TestContext, ...flags: readonly string[]): Promise<string> {
  const clock = new SystemClock();
  const files = await TestCredentials.create(context);
  await files.writePair(authority.issueMember({ name: 'n1', peerUrl: 'https://127.0.0.1:2380' }));
  await files.write('ca.crt', authority.certificate);
  const { configuration } = parseConfiguration({
    flags: [
      `--cert-file=${files.path('own.crt')}`,
      `--key-file=${files.path('own.key')}`,
      `--trusted-ca-file=${files.path('ca.crt')}`,
      '--listen-client-urls=https://127.0.0.1:0',
      ...flags,
    ],
    environment: {},
    readFile: () => assert.fail('no file is named'),
  });
  const { logger } = files;
  const security = await MemberSecurity.open(configuration, {
    fileSystem: new NodeFileSystem(),
    clock,
    logger,
  });
  const name: ApiMethod = {
    kind: 'unary',
    path: '/name',
    invoke: async (_, { connection }) => Buffer.from(String(certifiedNameOf(connection))),
    call: async (_, { connection }) => certifiedNameOf(connection),
  };
  const limits = {
    messageMaxBytes: 1_000,
    memory: new FairPool({ size: 1_000_000, connectionParts: 2 }),
    connectionCallsMax: 10,
  };
  const http = new HttpServer(
    async ({ socket }, response) => {
      response.writeHead(200, {});
      response.end(String(certifiedNameOf(socket)));
    },
    { clock, logger },
  );
  const connections = new ClientPort({
    clock,
    http1: http,
    http2: new GrpcServer([name], { clock, http, ...limits, keepaliveIntervalMs: 60_000 }),
    silenceMaxMs: 600_000,
    connections: new FairPool({ size: 10, connectionParts: 1 }),
  });
  const urls = configuration.listenClientUrls;
  const tls = security.acceptClients();
  const listener = await Listener.open({ urls, option: 'test', connectionsMax: 10, tls, clock });
  listener.serve((socket) => connections.accept(socket));
  context.after(async () => {
    await listener.close(clock, 0);
    await security.close();
  });
  return listener.urls[0] ?? '';
}

async function nameByGrpc(url: string): Promise<string> {
  const session = connect(url, client);
  const stream = session.request({ ':method': 'POST', ':path': '/name', 'content-type': 'application/grpc' });
  stream.end(Buffer.alloc(5));
  const answer = await text(stream);
  session.destroy();
  return answer.slice(5);
}

async function nameByHttp(url: string): Promise<string> {
  const call = request(url, { ...client, agent: false }).end();
  const [response] = (await once(call, 'response')) as [NodeJS.ReadableStream];
  return text(response);
}

test('the name in a certificate is that of the user, for gRPC and with client-cert-auth only', async (context) => {
  const url = await tellNames(context, '--client-cert-auth');
  assert.equal(await nameByGrpc(url), 'alice');
  assert.equal(await nameByHttp(url), 'null');
  assert.equal(await nameByGrpc(await tellNames(context)), 'null');
});

test('a proxy that offers both protocols gets HTTP/2, where its certificate is no login for HTTP', async (context) => {
  const url = await tellNames(context, '--client-cert-auth');
  const socket = connectSecurely(Number(new URL(url).port), '127.0.0.1', {
    ...client,
    ALPNProtocols: ['http/1.1', 'h2'],
  });
  await once(socket, 'secureConnect');
  assert.equal(socket.alpnProtocol, 'h2');
  const session = connect(url, { createConnection: () => socket });
  assert.equal(await text(session.request({ ':path': '/' })), 'null');
  session.destroy();
});

test('only clients with an allowed common name are served', async (context) => {
  assert.equal(await nameByHttp(await tellNames(context, '--client-cert-allowed-cn=bob,alice')), 'null');
  await assert.rejects(nameByHttp(await tellNames(context, '--client-cert-allowed-cn=bob')));
});

test('a member without a certificate makes one for its hosts', async (context) => {
  const { clock, logger } = await TestCredentials.create(context);
  const urls = ['https://127.0.0.1:0'];
  const { configuration } = parseConfiguration({
    flags: [
      '--auto-tls',
      '--listen-client-urls',
      urls.join(),
      '--advertise-client-urls=https://db.example:2379',
    ],
    environment: {},
    readFile: () => assert.fail('no file is named'),
  });
  const security = await MemberSecurity.open(configuration, {
    fileSystem: new NodeFileSystem(),
    clock,
    logger,
  });
  const tls = security.acceptClients();
  const listener = await Listener.open({ urls, option: 'test', connectionsMax: 10, tls, clock });
  listener.serve((socket) => socket.resume());
  const socket = connectSecurely({
    port: Number(new URL(listener.urls[0] ?? '').port),
    rejectUnauthorized: false,
  });
  await once(socket, 'secureConnect');
  const certificate = socket.getPeerX509Certificate();
  assert.ok(certificate?.checkIP('127.0.0.1'));
  assert.ok(certificate?.checkHost('db.example'));
  socket.destroy();
  await listener.close(clock, 0);
  await security.close();
});
