import assert from 'node:assert/strict';
import { mkdir, rename, symlink } from 'node:fs/promises';
import { test } from 'node:test';
import { CertificateAuthority, type CertifiedKey } from '@quorate/certificates';
import { savedForms } from '@quorate/text/testing';
import { TestCredentials, testCa, validInTests } from './testing/test-credentials.ts';

function issue(name: string, days = 1_000): CertifiedKey {
  return testCa.issueMember({ name, peerUrl: 'https://127.0.0.1:2380' }, validInTests(days));
}

const dayMs = 24 * 60 * 60 * 1000;

test('new files are used, also if they are links that change together', async (context) => {
  const files = await TestCredentials.create(context);
  const [first, second] = [issue('first'), issue('second')];
  for (const [name, { certificate, key }] of Object.entries({ first, second })) {
    await mkdir(files.path(name));
    await files.write(`${name}/own.crt`, certificate);
    await files.write(`${name}/own.key`, key);
  }
  // This is how Kubernetes mounts a secret.
  await symlink('first', files.path('data'));
  for (const name of ['own.crt', 'own.key']) await symlink(`data/${name}`, files.path(name));
  const credentials = await files.open();
  const used: string[] = [];
  credentials.follow(({ own }) => used.push(own.certificate));
  await files.look();
  assert.deepEqual(used, [first.certificate]);

  await symlink('second', files.path('next'));
  await rename(files.path('next'), files.path('data'));
  await files.look();
  assert.deepEqual(used, [first.certificate, second.certificate]);
  assert.equal(credentials.value.own.key, second.key);
  await credentials.close();
  assert.equal(files.clock.pendingTimers, 0);
});

test('the old files stay in use while new ones are wrong, which is reported once', async (context) => {
  const files = await TestCredentials.create(context);
  const [first, second] = [issue('first'), issue('second')];
  await files.writePair(first);
  const credentials = await files.open();
  await files.write('own.crt', second.certificate);
  await files.look();
  assert.equal(files.logger.count('error'), 0, 'the key may follow');
  for (let looks = 0; looks < 3; looks += 1) await files.look();
  assert.equal(credentials.value.own.certificate, first.certificate);
  assert.equal(files.logger.count('error: '), 1);
  assert.equal(files.logger.count('own.key does not belong to the certificate in'), 1);

  await files.write('own.key', second.key);
  await files.look();
  assert.equal(credentials.value.own.certificate, second.certificate);
  await credentials.close();
});

test('an expired certificate does not keep others from being revoked', async (context) => {
  const files = await TestCredentials.create(context);
  await files.writePair(issue('n1', 1));
  await files.write('ca.crt', testCa.certificate);
  await files.write('revoked', testCa.revoke([]));
  const credentials = await files.open({ authorities: 'ca.crt', revocations: 'revoked' });
  await files.pass(2 * dayMs);
  const successor = CertificateAuthority.create(validInTests()).certificate;
  await files.write('ca.crt', successor);
  await files.write('revoked', testCa.revoke([issue('n2').certificate]));
  await files.write('own.key', 'damaged');
  await files.look();
  assert.equal(credentials.value.revoked.size, 1);
  assert.equal(credentials.value.authorities, successor);
  await credentials.close();
});

test('a certificate that expires soon is reported every day', async (context) => {
  const files = await TestCredentials.create(context);
  await files.writePair(issue('n1', 31));
  const credentials = await files.open();
  await files.look();
  assert.equal(files.logger.count('warn: '), 0);
  await files.pass(dayMs);
  for (let looks = 0; looks < 3; looks += 1) await files.look();
  assert.equal(files.logger.count('own.crt expires on 2026-02-01'), 1);
  await files.pass(dayMs);
  await files.look();
  assert.equal(files.logger.count('own.crt expires on 2026-02-01'), 2);
  await credentials.close();
});

test('files that cannot be used are refused with a reason', async (context) => {
  const files = await TestCredentials.create(context);
  const { certificate, key } = issue('n1');
  const refusalOf = async (more: Parameters<TestCredentials['open']>[0] = {}): Promise<string> => {
    const error: unknown = await files.open(more).catch((reason: unknown) => reason);
    assert.ok(error instanceof Error && error.name === 'CredentialsError', String(error));
    return error.message.replaceAll(`${files.directory}/`, '');
  };
  assert.equal(await refusalOf(), 'own.crt cannot be read: it does not exist');
  await files.writePair({ certificate, key: issue('n2').key });
  assert.equal(await refusalOf(), 'the key in own.key does not belong to the certificate in own.crt');
  await files.write('own.key', certificate);
  assert.match(await refusalOf(), /^own\.key has no private key in PEM format: /);
  await files.writePair({ certificate: key, key });
  assert.match(await refusalOf(), /^own\.crt has no certificate in PEM format/);
  await files.writePair(issue('n1', -1));
  assert.match(await refusalOf(), /^the certificate in own\.crt expired on Dec 31 .* 2025 GMT; renew it$/);
  await files.writePair({ certificate, key });
  assert.match(await refusalOf({ authorities: 'own.key' }), /^own\.key has no certificate in PEM format/);
  await files.write('ca.crt', certificate);
  assert.equal(
    await refusalOf({ authorities: 'ca.crt' }),
    'ca.crt has no root certificate: add that of CN=Quorate CA, which has signed that of CN=n1',
  );
  await files.write('ca.crt', `${testCa.certificate}${testCa.certificate.slice(0, 300)}`);
  assert.match(await refusalOf({ authorities: 'ca.crt' }), /^a certificate in ca\.crt is damaged: /);
  assert.match(await refusalOf({ revocations: 'own.crt' }), /^own\.crt has no list of revoked certificates/);
});

test('OpenSSL gets exactly what was checked, however the files are saved', async (context) => {
  const files = await TestCredentials.create(context);
  const own = issue('n1');
  const next = CertificateAuthority.create(validInTests()).certificate;
  const [first, second] = [testCa.revoke([own.certificate]), testCa.revoke([issue('n2').certificate])];
  const written = {
    'own.crt': [own.certificate, testCa.certificate],
    'own.key': [own.key],
    'ca.crt': [next, testCa.certificate],
    revoked: [first, second],
  };
  for (const form of savedForms('').keys()) {
    for (const [name, parts] of Object.entries(written)) {
      await files.write(name, Buffer.concat(parts.flatMap((part) => savedForms(part).get(form) ?? [])));
    }
    const credentials = await files.open({ authorities: 'ca.crt', revocations: 'revoked' });
    const { value } = credentials;
    await credentials.close();
    assert.deepEqual(value.own, { certificate: written['own.crt'].join(''), key: own.key }, form);
    assert.equal(value.authorities, written['ca.crt'].join(''), form);
    assert.equal(value.revoked.size, 2, form);
  }
});

test('a reloaded bundle has all its CAs, and one without its root is reported', async (context) => {
  const files = await TestCredentials.create(context);
  await files.writePair(issue('n1'));
  await files.write('ca.crt', testCa.certificate);
  const credentials = await files.open({ authorities: 'ca.crt' });
  const next = CertificateAuthority.create(validInTests()).certificate;
  await files.write('ca.crt', testCa.certificate.trimEnd() + next);
  await files.look();
  assert.equal(credentials.value.authorities, testCa.certificate + next);
  assert.equal(files.logger.count('warn: '), 0);
  await files.write('ca.crt', next + issue('n2').certificate);
  await files.look();
  assert.equal(files.logger.count('ca.crt is not trusted without its root: add that of CN=Quorate CA'), 1);
  await credentials.close();
});
