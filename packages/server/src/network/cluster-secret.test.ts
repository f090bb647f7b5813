import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { connect } from 'node:tls';
import { CertificateAuthority, type CertifiedKey } from '@quorate/certificates';
import { ClusterSecret } from '@quorate/certificates/secret';
import { NodeFileSystem } from '@quorate/storage/node';
import { parseConfiguration } from '../configuration/parse-configuration.ts';
import { until } from '../testing/until.ts';
import { MemberSecurity } from './member-security.ts';
import { carryCertifiedName, certifiedNameOf } from './tls/certified-name.ts';
import { TestCredentials } from './tls/testing/test-credentials.ts';

const [old, next] = [ClusterSecret.create(), ClusterSecret.create()];
const fileCa = CertificateAuthority.create();

/** One port of a member. It answers each message with what it knows of the caller. */
async function openPort(
  context: TestContext,
  secret: ClusterSecret,
  side: 'acceptPeers' | 'acceptClients' = 'acceptPeers',
) {
  const files = await TestCredentials.create(context);
  const { clock, logger } = files;
  await files.write('secret', secret.reveal());
  await files.write('ca.crt', fileCa.certificate);
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const url = `https://127.0.0.1:${port}`;
  const { configuration } = parseConfiguration({
    flags: [
      `--cluster-secret-file=${files.path('secret')}`,
      `--initial-cluster=n1=${url}`,
      `--trusted-ca-file=${files.path('ca.crt')}`,
      `--peer-trusted-ca-file=${files.path('ca.crt')}`,
    ],
    environment: {},
    readFile: () => assert.fail('no file is named'),
  });
  const security = await MemberSecurity.open(configuration, {
    fileSystem: new NodeFileSystem(),
    clock,
    logger,
  });
  const acceptor = security[side]([]) ?? assert.fail();
  const sockets: Socket[] = [];
  server.on('connection', (socket) => {
    sockets.push(socket);
    acceptor.accept(socket);
  });
  acceptor.serve((socket) => {
    carryCertifiedName(socket, socket);
    socket.on('error', () => socket.destroy());
    socket.on('data', () =>
      socket.write(security.links.holdsSecret(socket) ? 'member' : `user ${certifiedNameOf(socket)}`),
    );
  });
  context.after(async () => {
    for (const socket of sockets) socket.destroy();
    server.close();
    await security.close();
  });
  const pass = async (ms: number): Promise<void> => {
    await clock.advance(ms);
    await until('both ports have read their files', () => clock.pendingTimers === 2);
  };
  const use = async (...secrets: ClusterSecret[]): Promise<void> => {
    await files.write('secret', secrets.map((each) => each.reveal()).join('\n'));
    await pass(10_000);
  };
  const call = (pair?: CertifiedKey): Socket =>
    connect({
      host: '127.0.0.1',
      port,
      ca: secret.authority().certificate,
      cert: pair?.certificate,
      key: pair?.key,
    });
  return { url, security, links: security.links, files, pass, use, call };
}

async function ask(socket: Socket): Promise<string> {
  if (socket.destroyed) return 'refused';
  return new Promise((resolve) => {
    socket.once('data', (data) => resolve(String(data)));
    socket.once('error', () => resolve('refused')).once('close', () => resolve('refused'));
    socket.write('?');
  });
}

test('the peer port refuses another secret, no certificate and that of a client', async (context) => {
  const { call, url: peerUrl } = await openPort(context, old);
  const identity = { name: 'n2', peerUrl };
  assert.equal(await ask(call(old.authority().issueMember(identity))), 'member');
  assert.equal(await ask(call(next.authority().issueMember(identity))), 'refused');
  assert.equal(await ask(call()), 'refused');
  assert.equal(await ask(call(old.authority().issueClient('n1'))), 'refused');
  assert.equal(await ask(call(fileCa.issueMember(identity))), 'user null');
});

test('the client port takes the user from certificates of the secret, and from no others', async (context) => {
  const { call } = await openPort(context, old, 'acceptClients');
  assert.equal(await ask(call(old.authority().issueClient('root'))), 'user root');
  assert.equal(await ask(call(fileCa.issueClient('root'))), 'user null');
  assert.equal(await ask(call(next.authority().issueClient('root'))), 'refused');
  assert.equal(await ask(call()), 'refused');
});

test('members reach each other at every moment of a rotation', async (context) => {
  const [a, b] = [await openPort(context, old), await openPort(context, old)];
  for (const secrets of [[old, next], [next, old], [next]]) {
    for (const member of [a, b]) {
      await member.use(...secrets);
      assert.deepEqual(
        [await ask(a.links.dial(b.url)), await ask(b.links.dial(a.url))],
        ['member', 'member'],
      );
    }
  }
  assert.deepEqual(a.security.secretIds(), [next.id]);
});

test('the connections of a dropped secret end in both directions, and others stay', async (context) => {
  const [member, stolen, other] = [
    await openPort(context, old),
    await openPort(context, old),
    await openPort(context, next),
  ];
  const sockets = [stolen.links.dial(member.url), member.links.dial(stolen.url)];
  assert.deepEqual(await Promise.all(sockets.map(ask)), ['member', 'member']);
  await member.use(next, old);
  sockets.push(other.links.dial(member.url), member.links.dial(other.url));
  assert.deepEqual(await Promise.all(sockets.map(ask)), ['member', 'member', 'member', 'member']);
  await member.use(next);
  assert.deepEqual(await Promise.all(sockets.map(ask)), ['refused', 'refused', 'member', 'member']);
});

test('a dropped secret is refused although the file of trusted CAs has its CA', async (context) => {
  const [member, stolen] = [await openPort(context, old), await openPort(context, old)];
  await member.files.write('ca.crt', fileCa.certificate + old.authority().certificate);
  await member.use(next);
  await stolen.use(old, next);
  assert.equal(await ask(stolen.links.dial(member.url)), 'refused');
  assert.equal(await ask(member.links.dial(stolen.url)), 'refused');
});

test('a member renews its certificate, also while its file is damaged', async (context) => {
  const { security, links, url, files, pass, use } = await openPort(context, old);
  const socket = links.dial(url);
  assert.equal(await ask(socket), 'member');
  await use();
  const endMs = (): number =>
    new X509Certificate(security.credentials().peers?.own.certificate ?? '').validToDate.getTime();
  const yearMs = 365 * 24 * 60 * 60 * 1000;
  await pass(endMs() - yearMs - files.clock.wallMs());
  await pass(10_000);
  assert.ok(endMs() > files.clock.wallMs() + 9 * yearMs);
  assert.deepEqual([await ask(socket), await ask(links.dial(url))], ['member', 'member']);
  assert.equal(files.logger.count('has no cluster secret'), 2);
  assert.deepEqual(
    security.expiries().map(({ file }) => file),
    [files.path('ca.crt')],
  );
});
