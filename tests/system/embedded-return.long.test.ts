import assert from 'node:assert/strict';
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createSecretFile } from '@quorate/certificates/secret';
import { type EmbeddedMember, openMember } from 'quorate';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';

const patient = { timeoutMs: 120_000 };

async function damageLog(dataDir: string): Promise<void> {
  for (const name of await readdir(join(dataDir, 'log'))) {
    const file = join(dataDir, 'log', name);
    await writeFile(file, (await readFile(file)).fill(0xff, 16, 32));
  }
}

test('with a secret, the same options bootstrap a cluster, replace a member, and add one', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-return-'));
  const running = new Map<string, EmbeddedMember>();
  context.after(async () => {
    await Promise.all([...running.values()].map(async (member) => member.close()));
    await rm(directory, { recursive: true, force: true });
  });
  const clusterSecret = join(directory, 'cluster.secret');
  await createSecretFile(clusterSecret);
  const [a = '', b = '', c = '', d = ''] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const open = async (name: string, members: Record<string, string> = { a, b, c }) => {
    const member = await openMember({ dataDir: join(directory, name), name, members, clusterSecret });
    running.set(name, member);
    return member;
  };
  const { client } = await open('a');
  const early = client.put('kept', 'yes', patient);
  for (const member of [await open('b'), await open('c')]) await member.ready;
  await early;
  const idOf = async (name: string) => (await client.members(patient)).find((each) => each.name === name)?.id;
  const before = [await idOf('b'), await idOf('c')];

  await running.get('b')?.close();
  await rm(join(directory, 'b'), { recursive: true });
  await (await open('b')).ready;

  // Without a majority, the damaged data stays where it is.
  for (const name of ['b', 'c']) await running.get(name)?.close();
  await damageLog(join(directory, 'c'));
  const damaged = await open('c');
  await assert.rejects(damaged.client.get('kept', { timeoutMs: 200 }), /has not joined yet/);
  assert.ok(!(await readdir(join(directory, 'c'))).includes('log.damaged'));
  await open('b');
  await damaged.ready;
  assert.notDeepEqual(await readdir(join(directory, 'c', 'log.damaged')), []);

  const fourth = await open('d', { a, d });
  await fourth.ready;
  for (const [name, member] of running) {
    assert.ok(!before.includes(await idOf(name)), name);
    assert.equal((await member.client.get('kept', patient))?.text(), 'yes');
  }

  await eventually('the fourth is removed', async () => {
    const id = await idOf('d');
    if (id !== undefined) await client.removeMember(id);
  });
  assert.match((await fourth.failed).message, /was removed/);
});

test('a member that crashed after it asked to be replaced joins again, although its old data opens', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-return-'));
  const opened: EmbeddedMember[] = [];
  context.after(async () => {
    await Promise.all(opened.map(async (member) => member.close()));
    await rm(directory, { recursive: true, force: true });
  });
  const clusterSecret = join(directory, 'cluster.secret');
  await createSecretFile(clusterSecret);
  const [a = '', b = '', c = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const open = async (name: string) => {
    const options = { dataDir: join(directory, name), name, members: { a, b, c }, clusterSecret };
    const member = await openMember(options);
    opened.push(member);
    return member;
  };
  const [first, second, third] = [await open('a'), await open('b'), await open('c')];
  await Promise.all([first.ready, second.ready, third.ready]);
  const { client } = first;
  await client.put('kept', 'yes', patient);
  const idOfThird = async () => (await client.members(patient)).find(({ name }) => name === 'c')?.id;
  const remove = async (id: bigint | undefined) =>
    eventually('the member is removed', async () => {
      if (id !== undefined && (await idOfThird()) === id) await client.removeMember(id);
    });
  const oldId = await idOfThird();
  const dataDir = join(directory, 'c');
  const hasMark = async () => (await readdir(dataDir)).includes('replacement-requested');

  // The member asks while there is no majority to admit it. Its damage is gone at the next start, as after a wrong read.
  await third.close();
  await second.close();
  await cp(join(dataDir, 'log'), join(directory, 'intact'), { recursive: true });
  await damageLog(dataDir);
  const asking = await open('c');
  await eventually('the member has asked', async () => assert.ok(await hasMark()));
  await asking.close();
  await cp(join(directory, 'intact'), join(dataDir, 'log'), { recursive: true });
  await (await open('b')).ready;
  await remove(oldId);

  const successor = await open('c');
  await successor.ready;
  assert.equal((await successor.client.get('kept', patient))?.text(), 'yes');
  assert.notEqual(await idOfThird(), oldId);
  assert.equal(await hasMark(), false);

  // A request that came to nothing is forgotten, so a removal by an operator is final.
  await successor.close();
  await writeFile(join(dataDir, 'replacement-requested'), '');
  const healthy = await open('c');
  await healthy.ready;
  await remove(await idOfThird());
  assert.match((await healthy.failed).message, /was removed/);
});
