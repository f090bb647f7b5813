import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { type TestContext } from 'node:test';
import { savedForms } from '@quorate/text/testing';
import { validFor } from './valid-time.ts';
import { CertificateDirectory } from './certificate-directory.ts';

const member = { kind: 'member', name: 'n1', peerUrl: 'https://127.0.0.1:2380' } as const;
const client = { kind: 'client', name: 'root' } as const;

async function open(context: TestContext): Promise<CertificateDirectory> {
  const parent = await mkdtemp(join(tmpdir(), 'quorate-certificates-'));
  context.after(() => rm(parent, { recursive: true }));
  return new CertificateDirectory(join(parent, 'certs'));
}

test('only the owner can read keys', {
  skip: process.platform === 'win32' && 'it needs file modes',
}, async (context) => {
  const directory = await open(context);
  assert.equal(await directory.hasAuthority(), false);
  await directory.createAuthority();
  assert.equal(await directory.hasAuthority(), true);
  await directory.issue([member, client]);
  const mode = async (file: string): Promise<number> => (await stat(join(directory.path, file))).mode & 0o777;
  for (const name of ['ca', 'n1', 'root']) {
    assert.equal(await mode(`${name}.key`), 0o600);
    assert.equal((await mode(`${name}.crt`)) & 0o600, 0o600);
  }
});

test('keys are replaced only on request', async (context) => {
  const directory = await open(context);
  await directory.createAuthority();
  await directory.issue([client]);
  const key = (): Promise<string> => readFile(join(directory.path, 'root.key'), 'utf8');
  const before = await key();
  await assert.rejects(directory.issue([member, client]), /root\.key exists/);
  assert.equal((await directory.list()).length, 2, 'nothing was written');
  await assert.rejects(directory.createAuthority(), /ca\.key exists/);
  assert.equal(await key(), before);
  await directory.issue([member, client], { overwrite: true });
  assert.notEqual(await key(), before);
});

test('the list has the CA first, and what each certificate is for', async (context) => {
  const directory = await open(context);
  await directory.createAuthority();
  await directory.issue([client, member, { kind: 'client', name: 'ada+ops@example.com' }]);
  await writeFile(join(directory.path, 'notes.crt'), 'nothing');
  assert.deepEqual(
    (await directory.list()).map(({ name, kind }) => `${name} ${kind}`),
    ['ca authority', 'ada+ops@example.com client', 'n1 member', 'notes unreadable', 'root client'],
  );
});

test('renewal extends a certificate, also that of the CA, and keeps the keys', async (context) => {
  const directory = await open(context);
  await directory.createAuthority(validFor(2));
  await directory.issue([client], { valid: validFor(1) });
  const [authority, before] = await directory.list();
  const key = await readFile(join(directory.path, 'root.key'), 'utf8');
  await directory.renew(['ca', 'root'], validFor(100));
  const [longer, after] = await directory.list();
  assert.ok(Number(longer?.expires) > Number(authority?.expires));
  assert.deepEqual(after?.expires, longer?.expires);
  assert.notDeepEqual(after?.expires, before?.expires);
  assert.equal(await readFile(join(directory.path, 'root.key'), 'utf8'), key);
  await assert.rejects(
    directory.renew(['bob'], validFor(1)),
    /cannot read .*bob\.crt: no such file or directory/,
  );
});

test('a name cannot leave the directory, or hide the CA', async (context) => {
  const directory = await open(context);
  await directory.createAuthority();
  for (const name of ['', 'ca', '../n1', '.n1', 'a/b', 'a\nb', 'x'.repeat(65)]) {
    await assert.rejects(directory.issue([{ kind: 'client', name }]), /not a name for a certificate/);
  }
  await assert.rejects(directory.issue([client, client]), /root is named twice/);
});

test('the CA works however an editor has saved its files', async (context) => {
  const directory = await open(context);
  await directory.createAuthority();
  const files = ['ca.crt', 'ca.key'].map((name) => join(directory.path, name));
  const forms = await Promise.all(files.map(async (file) => savedForms(await readFile(file, 'utf8'))));
  const names = [...savedForms('').keys()];
  for (const [number, name] of names.entries()) {
    for (const [index, file] of files.entries()) await writeFile(file, forms[index]?.get(name) ?? '');
    await directory.issue([{ ...client, name: `user${number}` }]);
  }
  const kinds = (await directory.list()).map(({ kind }) => kind);
  assert.deepEqual(kinds, ['authority', ...names.map(() => 'client')]);
});
