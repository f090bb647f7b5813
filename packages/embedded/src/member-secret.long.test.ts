import assert from 'node:assert/strict';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { freePortRange } from '@quorate/bench';
import { CertificateDirectory } from '@quorate/certificates';
import { ClusterSecret, createSecretFile } from '@quorate/certificates/secret';
import { CleanupStack } from '@quorate/replica';
import type { EmbeddedMember } from './embedded-member.ts';
import { configure } from './member-configuration.ts';
import { openMember } from './open-member.ts';

const patient = { timeoutMs: 120_000 };

test('a cluster moves from certificate files to a secret, one member at a time', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-secret-'));
  await using opened = new CleanupStack();
  const path = (name: string): string => join(directory.path, name);
  const base = await freePortRange(3);
  const names = ['a', 'b', 'c'];
  const members = Object.fromEntries(names.map((name, index) => [name, `127.0.0.1:${base + index}`]));
  const certificates = new CertificateDirectory(directory.path);
  await certificates.createAuthority();
  await certificates.issue(
    names.map((name) => ({ kind: 'member', name, peerUrl: `https://${members[name]}` })),
  );
  await createSecretFile(path('secret'));
  const bytes = await readFile(path('secret'));
  const trust = { 'peer-trusted-ca-file': path('ca.crt') };
  const open = async (name: string, step: number): Promise<EmbeddedMember> => {
    const settings = {
      ...trust,
      'peer-cert-file': path(`${name}.crt`),
      'peer-key-file': path(`${name}.key`),
    };
    const steps = [
      { settings },
      { clusterSecret: path('secret'), settings },
      { clusterSecret: bytes, settings: trust },
      { clusterSecret: bytes.toString() },
    ];
    const member = await openMember({ name, members, dataDir: path(name), ...steps[step] });
    opened.defer(async () => member.close());
    return member;
  };
  const running = await Promise.all(names.map(async (name) => open(name, 0)));
  await Promise.all(running.map(async ({ ready }) => ready));
  let revision = 1;
  for (const step of [1, 2, 3]) {
    for (const [index, name] of names.entries()) {
      await running[index]?.close();
      const member = await open(name, step);
      running[index] = member;
      revision += 1;
      assert.equal((await member.client.put(name, 'moved', patient)).revision, revision);
      assert.deepEqual(member.clientUrls, []);
    }
  }
});

test('a member alone opens with a secret', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-secret-'));
  await using member = await openMember({
    dataDir: directory.path,
    clusterSecret: ClusterSecret.create().reveal(),
  });
  assert.equal((await member.client.put('a', 'b', patient)).revision, 2);
});

test('a member without an address does not grow into another cluster, and its advice works', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-secret-'));
  const base = await freePortRange(2);
  const [own, b] = [`127.0.0.1:${base}`, `127.0.0.1:${base + 1}`];
  const [dataDir, clusterSecret] = [join(directory.path, 'a'), ClusterSecret.create().reveal()];
  await using first = await openMember({ dataDir });
  await first.client.put('key', 'value', patient);
  await first.close();
  await using rival = await openMember({ dataDir: join(directory.path, 'b'), members: { b }, clusterSecret });
  await rival.ready;
  const growing = openMember({ dataDir, name: 'default', members: { default: own, b }, clusterSecret });
  await assert.rejects(
    growing.then(async ({ ready }) => ready),
    {
      code: 'runs-alone',
      message: new RegExp(`start with { members: { 'default': '${own}' } }, and add`),
    },
  );
  await using advised = await openMember({ dataDir, members: { default: own }, clusterSecret });
  assert.equal((await advised.client.get('key', patient))?.text(), 'value');
});

test('a member that may not take its address says which user it needs', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-secret-'));
  const [dataDir, password, base] = [directory.path, 'password', await freePortRange(2)];
  await using first = await openMember({ dataDir });
  for (const name of ['root', 'app']) await first.client.users.add(name, { ...patient, password });
  await first.client.users.grantRole('root', 'root', patient);
  await first.client.authentication.enable(patient);
  await first.close();
  const members = { default: `127.0.0.1:${base}`, b: `127.0.0.1:${base + 1}` };
  const growing = { dataDir, name: 'default', members, clusterSecret: ClusterSecret.create().reveal() };
  await assert.rejects(openMember({ ...growing, user: { name: 'app', password } }), {
    code: 'permission-denied',
    message: /must change its address to https:.* a user that has the role root/,
    stack: /must change its address/,
  });
  await (await openMember({ ...growing, user: { name: 'root', password } })).close();
});

test('neither errors nor the configuration show what was given as the secret', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-secret-'));
  const line = ClusterSecret.create().reveal();
  const shows = (value: unknown): boolean => /hunter2|[\da-f]{64}/.test(inspect(value, { depth: 9 }));
  assert.ok(!shows(configure({ dataDir: directory.path, clusterSecret: line })));
  for (const clusterSecret of ['hunter2', '', line.slice(0, -1), Buffer.from('hunter2')]) {
    await assert.rejects(
      openMember({ dataDir: directory.path, clusterSecret }),
      (error: Error) => /clusterSecret.*quorate secret create/s.test(error.message) && !shows(error),
    );
  }
});
