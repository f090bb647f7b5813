import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { CertificateDirectory, validFor } from '@quorate/certificates';
import { certificateFiles, prepareCertificates } from './cluster-certificates.ts';

test('the first start makes certificates, and later ones extend them', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-up-certificates-'));
  context.after(() => rm(directory, { recursive: true }));
  const members = [{ name: 'm1', peerUrl: 'https://127.0.0.1:2380' }];
  const user = await prepareCertificates(directory, members);
  const expiry = async (file: string): Promise<Date> => new X509Certificate(await readFile(file)).validToDate;
  const key = await readFile(user.key, 'utf8');
  const { cert } = certificateFiles(directory, 'm1');
  await new CertificateDirectory(join(directory, 'certs')).renew(['m1'], validFor(1));
  const before = await expiry(cert);
  assert.deepEqual(await prepareCertificates(directory, members), user);
  assert.ok((await expiry(cert)) > before);
  assert.equal(await readFile(user.key, 'utf8'), key);
  const authority = new X509Certificate(await readFile(user.ca));
  assert.equal(new X509Certificate(await readFile(user.cert)).verify(authority.publicKey), true);
  await rm(join(directory, 'certs', 'ca.key'));
  assert.deepEqual(await prepareCertificates(directory, members), user, 'the key is needed only for more');
  const more = [...members, { name: 'm2', peerUrl: 'https://127.0.0.1:2382' }];
  await assert.rejects(
    prepareCertificates(directory, more),
    /cannot read .*ca\.key: no such file or directory/,
  );
});
