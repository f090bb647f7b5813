import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { Duplex } from 'node:stream';
import { connect as connectSecurely, type ConnectionOptions, TLSSocket } from 'node:tls';
import { ConnectFailures } from '@quorate/api';
import { CertificateAuthority, type CertifiedKey } from '@quorate/certificates';
import { ManualClock, silentLogger } from '@quorate/replica/testing';
import { SystemClock } from '../../platform/system-clock.ts';
import { until } from '../../testing/until.ts';
import type { CurrentCredentials } from '../tls/current-credentials.ts';
import { TestCredentials, testCa, validInTests } from '../tls/testing/test-credentials.ts';
import { Listener } from './listener.ts';
import { type HandshakeLimits, TlsAcceptor } from './tls-acceptor.ts';

const alice = testCa.issueClient('alice', validInTests());
const patient: HandshakeLimits = { timeoutMs: 600_000, underWayMax: 100 };

/** A port where clients need a certificate. */
class SecurePort {
  readonly files: TestCredentials;
  readonly credentials: CurrentCredentials;
  readonly served: TLSSocket[] = [];
  readonly #port: number;

  static async open(context: TestContext, limits = patient, failures?: ConnectFailures): Promise<SecurePort> {
    const files = await TestCredentials.create(context);
    const member = { name: 'n1', peerUrl: 'https://127.0.0.1:2380' };
    await files.writePair(testCa.issueMember(member, validInTests()));
    await files.write('ca.crt', testCa.certificate);
    await files.write('revoked', testCa.revoke([]));
    const names = { authorities: 'ca.crt', revocations: 'revoked' };
    const credentials = await files.open(names);
    const tls = new TlsAcceptor({
      credentials,
      security: files.security(names),
      parameters: { minVersion: 'TLS1.2', maxVersion: null, cipherSuites: null, selfSignedYears: 1 },
      protocols: ['http/1.1', 'h2'],
      namesUsers: false,
      clock: files.clock,
      logger: files.logger,
      limits,
      failures,
    });
    const clock = new SystemClock();
    const urls = ['https://127.0.0.1:0'];
    const listener = await Listener.open({ urls, option: 'test', connectionsMax: 100, tls, clock });
    const port = new SecurePort(files, credentials, Number(new URL(listener.urls[0] ?? '').port));
    listener.serve((socket) => {
      socket.on('error', () => undefined);
      port.served.push(socket as TLSSocket);
      socket.write('welcome');
    });
    context.after(async () => {
      await listener.close(clock, 0);
      await credentials.close();
    });
    return port;
  }

  private constructor(files: TestCredentials, credentials: CurrentCredentials, port: number) {
    this.files = files;
    this.credentials = credentials;
    this.#port = port;
  }

  /** Connects without TLS. */
  dial(): Socket {
    const socket = connect(this.#port, '127.0.0.1').resume();
    socket.on('error', () => undefined);
    return socket;
  }

  /** Connects by TLS. Resolves when the port has sent something, or has closed the connection. */
  async shakeHands(client: CertifiedKey | null, more: ConnectionOptions = {}): Promise<TLSSocket> {
    const socket = connectSecurely({
      host: '127.0.0.1',
      port: this.#port,
      ca: testCa.certificate,
      ...(client === null ? {} : { cert: client.certificate, key: client.key }),
      ...more,
    });
    socket.on('error', () => undefined);
    await new Promise((resolve) => socket.once('data', resolve).once('close', resolve));
    return socket;
  }
}

/** Resolves when the connection has ended, in whatever way. */
async function ended(socket: Socket): Promise<void> {
  if (socket.closed) return;
  await new Promise((resolve) => socket.once('close', resolve));
}

test('a client gets the first protocol of the port that it offers', async (context) => {
  const port = await SecurePort.open(context);
  assert.equal((await port.shakeHands(alice, { ALPNProtocols: ['h2'] })).alpnProtocol, 'h2');
  assert.equal(
    (await port.shakeHands(alice, { ALPNProtocols: ['h2', 'http/1.1'] })).alpnProtocol,
    'http/1.1',
  );
  assert.equal((await port.shakeHands(alice)).alpnProtocol, false);
  assert.equal(port.served.length, 3);
});

test('only clients with a good certificate are served, and the log says why others are not', async (context) => {
  const port = await SecurePort.open(context);
  const { clock, logger } = port.files;
  const refused = {
    'it has shown no certificate': null,
    'its certificate for CN=mallory was not signed by a trusted authority': CertificateAuthority.create(
      validInTests(),
    ).issueClient('mallory', validInTests()),
    'its certificate for CN=late has expired': testCa.issueClient('late', validInTests(-1)),
  };
  for (const [reason, client] of Object.entries(refused)) {
    await ended(await port.shakeHands(client));
    await clock.advance(1_000);
    assert.equal(logger.count(reason), 1, logger.lines.join('\n'));
  }
  assert.equal(port.served.length, 0);
});

test('failed handshakes are counted with their address and reason, and a probe is none', async (context) => {
  const failures = new ConnectFailures(new ManualClock(), silentLogger);
  const port = await SecurePort.open(context, patient, failures);
  /** Answers the member's certificate with a TLS alert, as the clients of Go, Python and Java do. */
  const alert = (code: number): void => {
    const socket = port.dial();
    socket.once('data', () =>
      socket.write(Buffer.of(21, 3, 3, 0, 2, 2, code), () => socket.resetAndDestroy()),
    );
    const wire = new Duplex({ read: () => undefined, write: (hello, _, done) => socket.write(hello, done) });
    connectSecurely({ socket: wire, maxVersion: 'TLSv1.2' }).on('error', () => undefined);
  };
  await ended(port.dial().end());
  await ended(port.dial().end('GET / HTTP/1.1\r\n\r\n'));
  await port.shakeHands(null);
  for (let time = 0; time < 3; time += 1) await port.shakeHands(alice, { ca: [] });
  // unknown_ca, bad_certificate, certificate_unknown and certificate_expired (RFC 8446, section 6)
  for (const code of [48, 42, 46, 45]) alert(code);
  await until('all have failed', () => failures.list().reduce((sum, { times }) => sum + times, 0) === 7);
  assert.deepEqual(
    failures
      .list()
      .map(({ host, times, reason }) => `${host} ${times} ${reason}`)
      .sort(),
    [
      "127.0.0.1 1 it broke off the TLS handshake, and may not trust this member's certificate",
      '127.0.0.1 1 it does not use TLS, which this port demands',
      "127.0.0.1 1 it finds this member's certificate expired",
      '127.0.0.1 1 it has shown no certificate',
      "127.0.0.1 3 it does not trust this member's certificate",
    ],
  );
});

test('a TCP connection whose remote address is gone, as after a reset, is not served', async (context) => {
  const port = await SecurePort.open(context);
  Object.defineProperty(TLSSocket.prototype, 'remoteAddress', { value: undefined, configurable: true });
  context.after(() => Reflect.deleteProperty(TLSSocket.prototype, 'remoteAddress'));
  await port.shakeHands(alice);
  assert.equal(port.served.length, 0);
  assert.equal(port.files.logger.count('it has reset the connection'), 1);
});

test('a revoked certificate ends connections, and opens none', async (context) => {
  const port = await SecurePort.open(context);
  const bob = testCa.issueClient('bob', validInTests());
  const [aliceSocket, bobSocket] = [await port.shakeHands(alice), await port.shakeHands(bob)];
  await port.files.write('revoked', testCa.revoke([bob.certificate]));
  await port.files.look();
  await ended(bobSocket);
  await port.shakeHands(bob);
  assert.equal(port.served.length, 2);
  assert.equal(port.files.logger.count('its certificate for CN=bob was revoked'), 2);
  assert.equal(aliceSocket.closed, false);
});

/** Made by `openssl req -x509 -set_serial -5`. */
const filler = `-----BEGIN CERTIFICATE-----
MIIBZDCCAQqgAwIBAgIB+zAKBggqhkjOPQQDAjARMQ8wDQYDVQQDDAZmaWxsZXIw
HhcNMjYxMjIyMjIzODI0WhcNMzYxMjE5MjIzODI0WjARMQ8wDQYDVQQDDAZmaWxs
ZXIwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAR3d09B8gK9McxDaRkiANlDoO/P
Ju0hImlQln8p/+hOysx7wU4mVRrisgSouZD7oPgtGIg5AJ2ZWufn14Ld+tnLo1Mw
UTAdBgNVHQ4EFgQUTbSKAss/S0Ik7Z9zh5kpX7j0SKYwHwYDVR0jBBgwFoAUTbSK
Ass/S0Ik7Z9zh5kpX7j0SKYwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQDAgNI
ADBFAiBv7DVSkNh3ZmwLv/CnSFLjUmOiyRR39Ka1vd79mN37zwIhAPmZQGn5c7cV
+USkIJtVXuZ0tE5csywme3FsWMgbAaw5
-----END CERTIFICATE-----
`;

test('certificates that a client adds to its own one neither do harm nor hide a revoked one', async (context) => {
  const port = await SecurePort.open(context);
  const bob = testCa.issueClient('bob', validInTests());
  const fillers = `${filler}${testCa.certificate.repeat(2)}${filler.repeat(105)}`;
  await port.shakeHands({ ...alice, certificate: `${alice.certificate}${fillers}` });
  assert.equal(port.served.length, 1);
  await port.files.write('revoked', testCa.revoke([bob.certificate]));
  await port.files.look();
  await port.shakeHands({ ...alice, certificate: `${alice.certificate}${fillers}${bob.certificate}` });
  assert.equal(port.served.length, 1);
  assert.equal(port.files.logger.count('its certificate for CN=alice was revoked'), 1);
});

test('the CA of clients can be replaced without losing one', async (context) => {
  const port = await SecurePort.open(context);
  const successor = CertificateAuthority.create(validInTests());
  const bob = successor.issueClient('bob', validInTests());
  await port.files.write('ca.crt', `${testCa.certificate}${successor.certificate}`);
  await port.files.look();
  const [aliceSocket] = [await port.shakeHands(alice), await port.shakeHands(bob)];
  assert.equal(port.served.length, 2);

  await port.files.write('ca.crt', successor.certificate);
  await port.files.look();
  await port.shakeHands(bob);
  await ended(await port.shakeHands(alice));
  assert.equal(port.served.length, 3);
  assert.equal(aliceSocket.closed, false);
});

for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
  test(`a session of ${version} is not resumed, so that every client shows its certificate`, async (context) => {
    const port = await SecurePort.open(context);
    const sessions: Buffer[] = [];
    const first = await port.shakeHands(alice, { maxVersion: version });
    first.on('session', (session: Buffer) => sessions.push(session));
    const session = sessions[0] ?? first.getSession();
    assert.ok(session !== undefined);
    const second = await port.shakeHands(alice, { maxVersion: version, session });
    assert.equal(second.isSessionReused(), false);
    assert.equal(port.served.length, 2);
  });
}

test('a client cannot repeat the handshake on its connection', async (context) => {
  const port = await SecurePort.open(context);
  const socket = await port.shakeHands(alice, { maxVersion: 'TLSv1.2' });
  const error = await new Promise((resolve) => {
    socket.once('error', resolve);
    socket.renegotiate({ rejectUnauthorized: false }, resolve);
  });
  assert.match(String(error), /no.renegotiation/i);
});

test('a handshake that takes too long ends, also if bytes come all the time', async (context) => {
  const port = await SecurePort.open(context, { timeoutMs: 50, underWayMax: 100 });
  const [silent, slow] = [port.dial(), port.dial()];
  const hello = Buffer.from('1603010200010001fc0303', 'hex');
  let sent = 0;
  const dripping = setInterval(() => slow.write(hello.subarray(sent, (sent += 1))), 5);
  await Promise.all([ended(silent), ended(slow)]);
  clearInterval(dripping);
  assert.equal(port.served.length, 0);
});

test('one address gets half of all handshakes', async (context) => {
  const port = await SecurePort.open(context, { timeoutMs: 600_000, underWayMax: 4 });
  const [first, second] = [port.dial(), port.dial()];
  await Promise.all([once(first, 'connect'), once(second, 'connect')]);
  await port.shakeHands(alice);
  assert.equal(port.served.length, 0);
  first.destroy();
  while (port.served.length === 0) await port.shakeHands(alice);
  // Whoever has shaken hands counts no more.
  for (let count = 0; count < 3; count += 1) await port.shakeHands(alice);
  assert.equal(port.served.length, 4);
  second.destroy();
});
