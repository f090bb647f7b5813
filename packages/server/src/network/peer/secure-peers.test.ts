import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { connect, createServer, type TLSSocket } from 'node:tls';
import { CertificateAuthority, type CertifiedKey } from '@quorate/certificates';
import { type MemberId, toMemberId } from '@quorate/raft';
import { TlsAcceptor } from '../listen/tls-acceptor.ts';
import { until } from '../../testing/until.ts';
import { TestCredentials, testCa, validInTests } from '../tls/testing/test-credentials.ts';
import { SecureLinks, PlainLinks } from './peer-links.ts';
import { heartbeat } from './testing/messages.ts';
import { type HostSecurity, PeerHost, portOf } from './testing/peer-host.ts';
import { RawPeer } from './testing/raw-peer.ts';

const [n1, n2, n3] = [1n, 2n, 3n].map(toMemberId) as [MemberId, MemberId, MemberId];
const parameters = {
  minVersion: 'TLS1.2',
  maxVersion: null,
  cipherSuites: null,
  selfSignedYears: 1,
} as const;
const client = testCa.issueClient('alice', validInTests());

function issueMember(peerUrl: string): CertifiedKey {
  return testCa.issueMember({ name: 'member', peerUrl }, validInTests());
}

const filesOf = new WeakMap<PeerHost, TestCredentials>();

/** Opens a member with TLS. By default its certificate is for its own URL. */
async function open(
  context: TestContext,
  id: bigint,
  certify: (url: string) => CertifiedKey = issueMember,
  initialUrls: readonly string[] = [],
): Promise<PeerHost> {
  const files = await TestCredentials.create(context);
  const secure = async (port: number): Promise<HostSecurity> => {
    const url = `https://127.0.0.1:${port}`;
    await files.writePair(certify(url));
    await files.write('ca.crt', testCa.certificate);
    await files.write('revoked', testCa.revoke([]));
    const names = { authorities: 'ca.crt', revocations: 'revoked' };
    const security = files.security(names);
    const credentials = await files.open(names);
    context.after(async () => credentials.close());
    const { clock, logger } = files;
    const common = { credentials, security, parameters };
    return {
      url,
      acceptor: new TlsAcceptor({ ...common, protocols: [], namesUsers: false, clock, logger }),
      links: new SecureLinks({ ...common, skipsNamesOfCallers: false }, new PlainLinks(false)),
    };
  };
  const host = await PeerHost.open(id, { secure, initialUrls });
  filesOf.set(host, files);
  context.after(async () => host.close());
  return host;
}

/** Connects to a member with a certificate, and can then send what it likes. */
async function dial(host: PeerHost, { certificate, key }: CertifiedKey): Promise<RawPeer> {
  const socket = connect({
    ...{ host: '127.0.0.1', port: portOf(host.server) },
    ...{ ca: testCa.certificate, cert: certificate, key },
  });
  await once(socket, 'secureConnect');
  return new RawPeer(socket);
}

test('members talk by TLS', async (context) => {
  const [first, second] = [await open(context, 1n), await open(context, 2n)];
  first.meet(second);
  second.meet(first);
  await until('both are connected', () => first.connectedPeers.length + second.connectedPeers.length === 2);
  first.transport.send([heartbeat(n1, n2, 1)]);
  await until('n2 has heard n1', () => second.received.length === 1);
});

test('a member with a revoked certificate hears nothing more, and is not heard', async (context) => {
  const [host, revoked] = [await open(context, 1n), await open(context, 2n)];
  host.meet(revoked);
  revoked.meet(host);
  await until('both are connected', () => host.connectedPeers.length + revoked.connectedPeers.length === 2);
  const [files, theirs] = [filesOf.get(host), filesOf.get(revoked)];
  assert(files !== undefined && theirs !== undefined);
  await files.write('revoked', testCa.revoke([await readFile(theirs.path('own.crt'), 'utf8')]));
  await files.look();
  await until('n1 has hung up', () => host.logger.count('lost the connection to n2: its certificate') === 1);
  await until('n2 has lost n1', () => revoked.logger.count('lost the connection to n1') === 1);
  await until('n2 is refused', () => files.logger.count('was revoked') === 1);
});

test('a client of the same CA cannot say anything to a member', async (context) => {
  const [host, peer] = [await open(context, 1n), await open(context, 2n)];
  host.meet(peer);
  const outsider = await dial(host, client);
  outsider.hello(n2, n1);
  await until('it is hung up on', () => outsider.ended);
  const expected = `its certificate is for CN=alice, and for no member at ${peer.url}`;
  assert.equal(host.logger.count(expected), 1, host.logger.lines.join('\n'));
});

test('a member cannot speak as another one', async (context) => {
  const [host, second, third] = [await open(context, 1n), await open(context, 2n), await open(context, 3n)];
  host.meet(second, third);
  const impostor = await dial(host, issueMember(third.url));
  impostor.hello(n2, n1);
  await until('it is hung up on', () => impostor.ended);
  assert.equal(host.logger.count('it claims to be 2, but its certificate is for CN=member'), 1);
});

test('a member tells its greeting only to the right member', async (context) => {
  const host = await open(context, 1n);
  const heard: Buffer[] = [];
  for (const { certificate, key } of [client, issueMember('https://127.0.0.1:1')]) {
    const server = createServer({ cert: certificate, key }, (socket: TLSSocket) => {
      socket.on('data', (bytes: Buffer) => heard.push(bytes)).on('error', () => undefined);
    });
    context.after(() => void server.close());
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    let isRefused = false;
    server.once('tlsClientError', () => {
      isRefused = true;
    });
    host.meet({ id: n2, url: `https://127.0.0.1:${portOf(server)}` });
    await until('the member hangs up, or says something', () => isRefused || heard.length > 0);
    host.meet();
  }
  assert.deepEqual(heard, []);
});

test('a member that was added while this one was away is found', async (context) => {
  const [behind, known, added] = [await open(context, 1n), await open(context, 2n), await open(context, 3n)];
  behind.meetAsOf(5, known);
  known.meetAsOf(7, behind, added);
  added.meetAsOf(7, behind, known);
  await until('n1 finds n3', () => behind.connectedPeers.includes(n3));
  await until('n3 is connected to n1', () => added.connectedPeers.includes(n1));
});

for (const isInitial of [false, true]) {
  const place = isInitial ? 'a URL in initial-cluster' : 'another URL';
  test(`a member that has moved to ${place} while this one was away is found`, async (context) => {
    const [known, moved] = [await open(context, 2n), await open(context, 3n)];
    const behind = await open(context, 1n, issueMember, isInitial ? [moved.url] : []);
    behind.meetAsOf(5, known, { id: n3, url: 'https://127.0.0.1:1' });
    known.meetAsOf(7, behind, moved);
    moved.meetAsOf(7, behind, known);
    await until('n1 finds n3', () => behind.connectedPeers.includes(n3));
    await until('n3 is connected to n1', () => moved.connectedPeers.includes(n1));
  });
}

test('the owner of an earlier URL of a member is cut off when the member has moved', async (context) => {
  const [host, earlier, moved] = [await open(context, 1n), await open(context, 2n), await open(context, 2n)];
  host.meetAsOf(5, earlier);
  earlier.meetAsOf(5, host);
  await until('both are connected', () => host.connectedPeers.length + earlier.connectedPeers.length === 2);
  host.meetAsOf(7, moved);
  await until('the owner has lost n1', () => earlier.logger.count('lost the connection to n1') === 1);
  moved.meetAsOf(7, host);
  await until(
    'n1 has left the owner',
    () => host.logger.count('lost the connection to n2: it has moved') === 1,
  );
  await until('n1 is connected to n2', () => host.connectedPeers.length === 2);
  host.transport.send([heartbeat(n1, n2, 1)]);
  await until('n2 has heard n1', () => moved.received.length === 1);
});

test('a member that was removed while it was away hears it', async (context) => {
  const [staying, removed] = [await open(context, 1n), await open(context, 2n)];
  staying.meetAsOf(5, removed);
  staying.meetAsOf(9);
  removed.meetAsOf(5, staying);
  await until('n2 is told', () => removed.turnedAwayBy.length === 1);
  assert.deepEqual(removed.turnedAwayBy, [[n1, 9]]);
});

test('the log says why the certificate of a member is not accepted', async (context) => {
  const [host, other] = [
    await open(context, 1n),
    await open(context, 2n, (peerUrl) =>
      CertificateAuthority.create(validInTests()).issueMember({ name: 'n2', peerUrl }, validInTests()),
    ),
  ];
  host.meet(other);
  const reason = 'its certificate was not signed by a trusted authority';
  await until('n1 knows why', () => host.logger.count(reason) > 0);
});

test('a member with a certificate for another URL is told so', async (context) => {
  const host = await open(context, 1n);
  const misnamed = await open(context, 2n, () => issueMember('https://127.0.0.1:1'));
  host.meet(misnamed);
  misnamed.meet(host);
  await until(
    'both know',
    () => misnamed.logger.count('knows no member for which the certificate of this one is') === 1,
  );
  await until('n1 says why', () => host.logger.count(`is not for ${misnamed.url}`) > 0);
});
