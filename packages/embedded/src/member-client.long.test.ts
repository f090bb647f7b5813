import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@quorate/bench';
import { CertificateAuthority } from '@quorate/certificates';
import type { EmbeddedMember } from './embedded-member.ts';
import { openMember } from './open-member.ts';

const patient = { timeoutMs: 120_000 };
const names = ['a', 'b', 'c'];
const user = { name: 'root', password: 'a password' };

/** Three members in the mode nilext that talk by TLS and want logins. `scheme` is that of their client URLs. */
async function openCluster(context: TestContext, scheme: 'https' | 'http' | null) {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-embedded-'));
  const opened: EmbeddedMember[] = [];
  context.after(async () => {
    await Promise.all(opened.map(async (member) => member.close()));
    await rm(directory, { recursive: true });
  });
  const save = async (name: string, text: string): Promise<string> => {
    await writeFile(join(directory, name), text, { mode: 0o600 });
    return join(directory, name);
  };
  const ports = await freePorts(6);
  const members = Object.fromEntries(names.map((name, at) => [name, `127.0.0.1:${ports[at]}`]));
  const authority = CertificateAuthority.create();
  const ca = await save('ca.pem', authority.certificate);
  for (const [at, name] of names.entries()) {
    const issued = authority.issueMember({ name, peerUrl: `https://${members[name]}` });
    const [cert, key] = [
      await save(`${name}.pem`, issued.certificate),
      await save(`${name}.key`, issued.key),
    ];
    const forClients = {
      'cert-file': cert,
      'key-file': key,
      'trusted-ca-file': ca,
      'client-cert-auth': true,
    };
    const member = await openMember({
      dataDir: join(directory, name),
      name,
      members,
      user,
      engine: 'memory',
      replication: 'nilext',
      listenClientUrls: scheme === null ? [] : [`${scheme}://127.0.0.1:${ports[3 + at]}`],
      ...(scheme === 'https' ? { clientTls: { ca, cert, key } } : {}),
      settings: {
        'peer-cert-file': cert,
        'peer-key-file': key,
        'peer-trusted-ca-file': ca,
        ...(scheme === 'https' ? forClients : {}),
      },
    });
    opened.push(member);
  }
  await Promise.all(opened.map(async ({ ready }) => ready));
  const { client } = opened.find(({ isLeader }) => !isLeader) ?? assert.fail();
  await client.users.add(user.name, { ...patient, password: user.password });
  await client.users.grantRole(user.name, 'root', patient);
  await client.authentication.enable(patient);

  /** How many members have had the text in their durability logs. */
  const countHolders = async (text: string): Promise<number> => {
    const holds = async (name: string): Promise<boolean> => {
      const log = join(directory, name, 'durability');
      const contents = await Promise.all((await readdir(log)).map(async (file) => readFile(join(log, file))));
      return contents.some((content) => content.includes(text));
    };
    return (await Promise.all(names.map(holds))).filter(Boolean).length;
  };
  return { client, countHolders };
}

test("a member's client records a write at all voters, by TLS and as its user", async (context) => {
  const { client, countHolders } = await openCluster(context, 'https');
  for (
    const deadlineMs = Date.now() + patient.timeoutMs;
    (await countHolders('recorded')) < 3;
    await sleep(20)
  ) {
    assert.ok(Date.now() < deadlineMs, 'no write reaches all durability logs');
    await client.set('key', 'recorded', patient);
  }
  assert.equal((await client.get('key', patient))?.text(), 'recorded');
});

for (const [scheme, what] of [
  ['http', 'only client URLs without TLS'],
  [null, 'no client URLs'],
] as const) {
  test(`it makes ordinary writes if members that talk by TLS have ${what}`, async (context) => {
    const { client, countHolders } = await openCluster(context, scheme);
    for (let count = 0; count < 30; count += 1) await client.set('key', 'ordinary', patient);
    assert.equal(await countHolders('ordinary'), 0);
    assert.equal((await client.get('key', patient))?.text(), 'ordinary');
  });
}

test('a wrong clientTls is refused before the member starts', async () => {
  await assert.rejects(
    openMember({ dataDir: join(tmpdir(), 'quorate-unused'), clientTls: { cert: 'alone' } }),
    {
      name: 'ConfigurationError',
      message: /clientTls.*must be given together/,
    },
  );
});
