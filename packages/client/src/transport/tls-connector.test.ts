import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer as createPlainServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { type TestContext } from 'node:test';
import { createServer } from 'node:tls';
import { inspect } from 'node:util';
import { CertificateAuthority, type CertifiedKey } from '@quorate/certificates';
import { savedForms } from '@quorate/text/testing';
import type { QuorateClientOptions } from '../client-options.ts';
import { QuorateClient } from '../quorate-client.ts';
import { serveByTls } from '../testing/serve-by-tls.ts';

const authority = CertificateAuthority.create();
const outsider = CertificateAuthority.create();
const local = { name: 'n1', peerUrl: 'https://127.0.0.1:2380' };
const member = authority.issueMember(local);
const user = authority.issueClient('alice');
const past = { from: new Date('2001-01-01'), until: new Date('2002-01-01') };

async function listen(context: TestContext, server: Server): Promise<string> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function connect(context: TestContext, options: QuorateClientOptions): QuorateClient {
  const client = new QuorateClient({ retry: { retriesMax: 0 }, timeoutMs: 600_000, ...options });
  context.after(() => client.close());
  return client;
}

const ca = authority.certificate;
const withCertificate = { ca, cert: user.certificate, key: user.key };

test('a client and a member know each other by their certificates', async (context) => {
  const { endpoint, names } = await serveByTls(context, member, { ca, requestCert: true });
  const client = connect(context, { endpoints: endpoint, tls: withCertificate });
  await client.put('a', '1');
  assert.equal((await client.get('a'))?.text(), '1');
  assert.deepEqual(names, ['CN=alice']);
  assert.deepEqual(client.endpoints, [endpoint]);
});

test('a member that cannot prove who it is is refused, and the error says why', async (context) => {
  const cases: [string, CertifiedKey, QuorateClientOptions['tls']][] = [
    ['unknown-authority', outsider.issueMember(local), { ca }],
    ['unknown-authority', member, undefined],
    ['certificate-expired', authority.issueMember(local, past), { ca }],
    ['wrong-server-name', authority.issueMember({ ...local, peerUrl: 'https://10.0.0.1:2380' }), { ca }],
    ['wrong-server-name', member, { ca, serverName: 'other.test' }],
  ];
  for (const [code, identity, tls] of cases) {
    const { endpoint } = await serveByTls(context, identity);
    const client = connect(context, { endpoints: endpoint, ...(tls === undefined ? {} : { tls }) });
    await assert.rejects(client.get('a'), { code, outcome: 'none', isOutage: true });
    await assert.rejects(client.watch('a').batches().next(), { code });
    await assert.rejects(client.put('a', '1'), { code, message: /^127\.0\.0\.1:\d+ is not available: its / });
  }
});

test('the name in the certificate may differ from the host, or not matter', async (context) => {
  const identity = authority.issueMember({ ...local, peerUrl: 'https://db.test:2380' });
  const { endpoint } = await serveByTls(context, identity);
  for (const tls of [{ ca, serverName: 'db.test' }, { skipVerification: true }]) {
    assert.equal(await connect(context, { endpoints: endpoint, tls }).get('a'), null);
  }
});

test('a member that wants a certificate of its clients says so', async (context) => {
  const { endpoint } = await serveByTls(context, member, { ca, requestCert: true, rejectUnauthorized: true });
  const { certificate: cert, key } = outsider.issueClient('alice');
  for (const tls of [{ ca }, { ca, cert, key }]) {
    const client = connect(context, { endpoints: endpoint, tls });
    await assert.rejects(client.get('a'), { code: 'certificate-required' });
  }
});

test('the error says that only one side speaks TLS', async (context) => {
  const { endpoint } = await serveByTls(context, member);
  const plain = connect(context, { endpoints: endpoint.replace('https', 'http') });
  await assert.rejects(plain.get('a'), { code: 'tls-mismatch' });
  const answers = [
    (): string => 'HTTP/1.1 400 Bad Request\r\n\r\n',
    // Like etcd, this one answers only the preface of HTTP/2.
    (bytes: Buffer): string => (bytes.includes('PRI *') ? '\0\0\0\x04\0\0\0\0\0' : ''),
  ];
  for (const answer of answers) {
    const server = createPlainServer((socket) => {
      socket.on('error', () => undefined);
      socket.once('data', (bytes: Buffer) => socket.end(answer(bytes)));
    });
    const secure = connect(context, { endpoints: await listen(context, server), tls: { ca } });
    await assert.rejects(secure.get('a'), { code: 'tls-mismatch' });
  }
});

test('a key without its header is not taken for a path that may be shown', () => {
  const key = user.key.replaceAll(/-----.*-----|\n/g, '');
  const connectWith = (): unknown =>
    new QuorateClient({ endpoints: 'a:1', tls: { cert: user.certificate, key } });
  assert.throws(connectWith, (error) => {
    assert.match(String(error), /the key of the client cannot be read: there is no such file/);
    return !inspect(error).includes(key.slice(0, 20));
  });
});

test('files are read again for each connection, and may be missing for a while', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-tls-'));
  context.after(() => rm(directory, { recursive: true }));
  const [cert, key] = [join(directory, 'user.crt'), join(directory, 'user.key')];
  const write = async (identity: CertifiedKey): Promise<void> => {
    await writeFile(cert, identity.certificate);
    await writeFile(key, identity.key);
  };
  await write(user);
  const { endpoint, names, disconnect } = await serveByTls(context, member, { ca, requestCert: true });
  const client = connect(context, { endpoints: endpoint, tls: { ca, cert, key }, retry: { retriesMax: 9 } });
  const reconnect = async (): Promise<void> => {
    const before = names.length;
    disconnect();
    while (names.length === before) await client.get('a');
  };
  await client.get('a');
  await write(authority.issueClient('bob'));
  await reconnect();
  await rm(cert);
  await reconnect();
  assert.deepEqual(names, ['CN=alice', 'CN=bob', 'CN=bob']);
});

test('a wildcard stands for one label, also before a short name', async (context) => {
  const { endpoint } = await serveByTls(context, authority.issueMember({ ...local, hosts: ['*.store'] }));
  const get = (serverName: string) =>
    connect(context, { endpoints: endpoint, tls: { ca, serverName } }).get('a');
  assert.equal(await get('a.store'), null);
  await assert.rejects(get('a.b.store'), { code: 'wrong-server-name' });
});

test('files mean the same however an editor saves them', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-tls-'));
  context.after(() => rm(directory, { recursive: true }));
  const { endpoint } = await serveByTls(context, member, { ca, requestCert: true, rejectUnauthorized: true });
  for (const form of savedForms('').keys()) {
    const save = async (name: string, ...parts: string[]): Promise<string> => {
      await writeFile(
        join(directory, name),
        parts.flatMap((part) => savedForms(part).get(form) ?? []),
      );
      return join(directory, name);
    };
    const tls = {
      ca: await save('ca.crt', outsider.certificate, ca),
      cert: await save('user.crt', user.certificate),
      key: await save('user.key', user.key),
    };
    assert.equal(await connect(context, { endpoints: endpoint, tls }).get('a'), null, form);
  }
});

test('a damaged CA is reported, and does not hide those after it', () => {
  const damaged = outsider.certificate.replace(/\n.{8}/, '\n');
  assert.throws(() => new QuorateClient({ endpoints: 'a:1', tls: { ca: damaged + ca } }), {
    code: 'invalid-argument',
    message: /the certificate in line 1 is damaged/,
  });
});

test('a proxy without a member is unavailable, with and without TLS', async (context) => {
  const hangUp = (socket: Socket): void =>
    void socket
      .on('error', () => undefined)
      .resume()
      .end();
  const passing = await listen(context, createPlainServer(hangUp));
  const terminating = await listen(
    context,
    createServer({ cert: member.certificate, key: member.key }, hangUp),
  );
  for (const endpoints of [`http://${passing}`, `https://${passing}`, `https://${terminating}`]) {
    const client = connect(context, { endpoints, ...(endpoints.startsWith('https') && { tls: { ca } }) });
    await assert.rejects(client.get('a'), { code: 'unavailable', message: /TLS.* proxies/ });
  }
});

test('certificates and keys may be bytes and arrays, as in Node.js', async (context) => {
  const { endpoint } = await serveByTls(context, member, { ca, requestCert: true, rejectUnauthorized: true });
  const [cert, key, passphrase] = [Buffer.from(user.certificate), Buffer.from(user.key), 'secret'];
  const pem = createPrivateKey(key).export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-128-cbc',
    passphrase,
  });
  for (const tls of [
    { ca: Buffer.from(ca), cert, key },
    { ca: [outsider.certificate, new TextEncoder().encode(ca)], cert: [cert], key: [key] },
    { ca, cert, key: [{ pem, passphrase }] },
  ]) {
    assert.equal(await connect(context, { endpoints: endpoint, tls }).get('a'), null);
  }
  for (const wrong of [[], [undefined], 5, Promise.resolve(ca), Buffer.from('no PEM')]) {
    assert.throws(() => new QuorateClient({ endpoints: endpoint, tls: { ca: wrong as never } }), {
      code: 'invalid-argument',
    });
  }
});
