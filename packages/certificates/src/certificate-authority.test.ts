import assert from 'node:assert/strict';
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import test from 'node:test';
import { connect, createServer, type TLSSocket } from 'node:tls';
import { AsnConvert } from '@peculiar/asn1-schema';
import {
  AttributeTypeAndValue,
  AttributeValue,
  Certificate,
  Name,
  RelativeDistinguishedName,
  SubjectPublicKeyInfo,
} from '@peculiar/asn1-x509';
import { CertificateAuthority, type CertifiedKey } from './certificate-authority.ts';
import { validFor } from './valid-time.ts';
import { issuerOf, signAgain } from './signed-certificate.ts';

const authority = CertificateAuthority.create();

/** Connects a client to a member by TLS, each with its certificate, and returns the client's name or the error. */
async function greet(member: CertifiedKey, client: CertifiedKey, host: string): Promise<string> {
  const ca = authority.certificate;
  const server = createServer({ ca, cert: member.certificate, key: member.key, requestCert: true });
  const names: string[] = [];
  server.on('secureConnection', (socket: TLSSocket) => {
    names.push(String(socket.getPeerCertificate().subject.CN));
    socket.end();
  });
  const refused = once(server, 'tlsClientError').then(([error]) => (error as Error).message);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const isAddress = /^[\d:.]+$/.test(host);
  const socket = connect({
    ...{ port, host: '127.0.0.1', ca, cert: client.certificate, key: client.key },
    ...(isAddress ? {} : { servername: host }),
  });
  const failed = new Promise<string>((resolve) => socket.once('error', (error) => resolve(error.message)));
  const closed = once(socket, 'close').then(() => names.join());
  socket.resume();
  const result = await Promise.race([refused, failed, closed]);
  socket.destroy();
  server.close();
  return result;
}

test('a member serves clients, which see its host name, and it sees their names', async () => {
  const member = authority.issueMember({ name: 'n1', peerUrl: 'https://127.0.0.1:2380', hosts: ['db.test'] });
  const client = authority.issueClient('alice');
  assert.equal(await greet(member, client, '127.0.0.1'), 'alice');
  assert.equal(await greet(member, client, 'db.test'), 'alice');
  assert.equal(await greet(member, member, 'localhost'), 'n1', 'members are clients of each other');
  assert.match(await greet(member, client, 'other.test'), /does not match certificate's altnames/);
});

test('the certificate of a client is none of a server', async () => {
  const client = authority.issueClient('alice');
  assert.match(await greet(client, client, '127.0.0.1'), /unsuitable certificate purpose/);
});

test('the certificate of a member names its peer URL', () => {
  const { certificate } = authority.issueMember({ name: 'n1', peerUrl: 'https://[::1]:2380' });
  const names = new X509Certificate(certificate).subjectAltName;
  assert.equal(
    names,
    'DNS:localhost, IP Address:127.0.0.1, IP Address:0:0:0:0:0:0:0:1, URI:https://[::1]:2380',
  );
  const elsewhere = authority.issueMember({ name: 'n2', peerUrl: 'https://10.0.0.2:2380' });
  assert.equal(
    new X509Certificate(elsewhere.certificate).subjectAltName,
    'IP Address:10.0.0.2, URI:https://10.0.0.2:2380',
  );
  for (const peerUrl of ['http://10.0.0.2:2380', 'https://10.0.0.2', '10.0.0.2:2380']) {
    assert.throws(() => authority.issueMember({ name: 'n2', peerUrl }), { name: 'CertificateError' });
  }
});

test('a renewed certificate belongs to the same key, and says the same', () => {
  const old = authority.issueMember({ name: 'n1', peerUrl: 'https://127.0.0.1:2380' }, validFor(1));
  const [before, after] = [old.certificate, authority.renew(old.certificate, validFor(9))].map(
    (certificate) => new X509Certificate(certificate),
  );
  assert.ok(before !== undefined && after !== undefined);
  assert.equal(after.subject, before.subject);
  assert.equal(after.subjectAltName, before.subjectAltName);
  assert.equal(after.publicKey.equals(before.publicKey), true);
  assert.equal(after.verify(new X509Certificate(authority.certificate).publicKey), true);
  assert.ok(after.validToDate.getTime() - before.validToDate.getTime() > 7 * 24 * 3_600_000);
  assert.notEqual(after.serialNumber, before.serialNumber);
  assert.throws(
    () => CertificateAuthority.create().renew(old.certificate),
    /the certificate of n1 is not from this authority/,
  );
});

test('certificates end no later than that of their CA', () => {
  const brief = CertificateAuthority.create(validFor(10));
  const { certificate } = brief.issueClient('alice', validFor(20));
  assert.equal(new X509Certificate(certificate).validTo, new X509Certificate(brief.certificate).validTo);
});

/** A CA as organizations have them: with an RSA key, and more in its name than a common name. */
function organization(): CertifiedKey {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const { raw } = new X509Certificate(authority.certificate);
  const draft = AsnConvert.parse(raw, Certificate);
  const parts = Object.entries({ '2.5.4.10': 'Acme', '2.5.4.3': 'Acme CA' }).map(([type, text]) => {
    const value = new AttributeValue({ printableString: text });
    return new RelativeDistinguishedName([new AttributeTypeAndValue({ type, value })]);
  });
  draft.tbsCertificate.subject = new Name(parts);
  draft.tbsCertificate.issuer = new Name(parts);
  const keyInfo = publicKey.export({ type: 'spki', format: 'der' });
  draft.tbsCertificate.subjectPublicKeyInfo = AsnConvert.parse(keyInfo, SubjectPublicKeyInfo);
  const content = new Uint8Array(AsnConvert.serialize(draft));
  const certificate = signAgain(content, validFor(10), issuerOf(content, privateKey));
  return { certificate, key: privateKey.export({ type: 'pkcs8', format: 'pem' }) };
}

test('the CA of an organization can issue and renew, too', () => {
  const files = organization();
  const own = new CertificateAuthority(files);
  const parsed = new X509Certificate(files.certificate);
  const { certificate } = own.issueClient('alice');
  for (const each of [certificate, own.renew(certificate), own.renew(files.certificate)]) {
    const issued = new X509Certificate(each);
    assert.equal(issued.issuer, 'O=Acme\nCN=Acme CA');
    assert.equal(issued.checkIssued(parsed), true);
    assert.equal(issued.verify(parsed.publicKey), true);
  }
});

test('a CA that has expired issues nothing before it is renewed', () => {
  const expired = CertificateAuthority.create(validFor(-1));
  const refusal = { message: 'the certificate of the authority has expired', hint: /certs renew ca/ };
  assert.throws(() => expired.issueClient('alice'), refusal);
  const { key } = expired;
  const renewed = new CertificateAuthority({ certificate: expired.renew(expired.certificate), key });
  assert.match(renewed.issueClient('alice').certificate, /BEGIN CERTIFICATE/);
});

test('damaged files and wrong names are reported', () => {
  const { certificate, key } = authority;
  const load = (files: Partial<CertifiedKey>) => () =>
    new CertificateAuthority({ certificate, key, ...files });
  assert.throws(load({ certificate: 'x' }), /^CertificateError: the certificate of the authority is damaged/);
  assert.throws(load({ key: 'x' }), /^CertificateError: the key of the authority cannot be read/);
  const other = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
  assert.throws(load({ key: other }), /^CertificateError: the key .* does not belong to its certificate/);
  const peerUrl = 'https://n1:2380';
  for (const host of ['', 'a b', 'https://a', '[::1]', 'a..b']) {
    assert.throws(() => authority.issueMember({ name: 'n1', peerUrl, hosts: [host] }), /not a host name/);
  }
  for (const url of ['https://a/b:1', 'https://user@a:1', 'https://a:1/', 'https://a?:1']) {
    assert.throws(() => authority.issueMember({ name: 'n1', peerUrl: url }), /not an https URL with a port/);
  }
  const hosts = ['db-1.Test', '*.db.test', 'under_score'];
  assert.match(authority.issueMember({ name: 'n1', peerUrl: 'https://N1:443', hosts }).key, /BEGIN/);
});
