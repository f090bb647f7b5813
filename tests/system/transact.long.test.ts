/** `transact` with real members: the programs of its guide, a restore, and etcd. */
import assert from 'node:assert/strict';
import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { openMember, QuorateClient, type Tx } from 'quorate';
import { EtcdProcess } from '../compatibility/harness/etcd-process.ts';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const timeoutMs = 120_000;

async function setUp(context: TestContext) {
  const directory = await TemporaryDirectory.create();
  await symlink(join(import.meta.dirname, '../../node_modules'), join(directory.path, 'node_modules'));
  const [port = 0] = await freePorts(1);
  const endpoints = `127.0.0.1:${port}`;
  const members = [];
  const open = async (name: string) => {
    const member = await openMember({
      dataDir: join(directory.path, name),
      listenClientUrls: [`http://${endpoints}`],
    });
    members.push(member);
    await member.ready;
    return member;
  };
  context.after(async () => {
    for (const member of members) await member.close();
    await directory[Symbol.asyncDispose]();
  });
  const guide = new Guide('docs/guides/transactions.md', directory.path, { 2379: port });
  return { open, endpoints, guide, directory: directory.path };
}

/** Counts the keys of a range into another key. Somebody deletes one of them during the first run. */
async function countDuringDeletion(client: QuorateClient, keys: number): Promise<string | undefined> {
  await client.putMany(
    Array.from({ length: keys }, (_, index) => [`r/${index}`, '']),
    { chunked: true },
  );
  await client.transact(async (tx) => {
    tx.put('count', String((await Array.fromAsync(tx.range({ prefix: 'r/' }))).length));
    await client.delete('r/0');
  });
  return (await client.get('count'))?.text();
}

test('the programs of the guide run', async (context) => {
  const { open, guide, directory } = await setUp(context);
  const { client } = await open('data');
  const run = async (code: string): Promise<string> => {
    await writeFile(join(directory, 'program.mjs'), code);
    return guide.succeeds('node --conditions=quorate-source program.mjs');
  };
  assert.equal(await run(guide.block('Ada has too little')), 'Ada has 95 left\n');
  const sum = async (tx: Tx): Promise<number> => {
    let total = 0;
    for await (const { value } of client.values<number>('accounts/').in(tx).list()) total += value;
    tx.put('reports/total', String(total));
    return total;
  };
  assert.equal(await client.lock('reporter', async ({ held }) => client.transact(sum, { held })), 200);
  const signUp = guide.block('signed up');
  assert.deepEqual(
    [await run(signUp), await run(signUp)],
    ['signed up\n', 'the login or the address is taken\n'],
  );
});

for (const hasMoved of [false, true]) {
  test(`what was read before a restore is not committed after it, if the client has ${hasMoved ? 'moved' : 'not moved'} to it`, async (context) => {
    const { open, endpoints, guide } = await setUp(context);
    const member = await open('data');
    await guide.succeeds(`quorate snapshot save backup --endpoints ${endpoints}`);
    await guide.succeeds('quorate snapshot restore backup --data-dir restored --bump-revision 0');
    await using client = new QuorateClient({ endpoints, timeoutMs });
    const { revision } = await client.put('k', 'lost');
    let runs = 0;
    await client.transact(async (tx) => {
      tx.put('copy', (await tx.get('k')).value);
      if ((runs += 1) > 1) return;
      await member.close();
      assert.equal(
        (await (await open('restored')).client.put('k', 'restored', { timeoutMs })).revision,
        revision,
      );
      if (hasMoved) await client.put('other', '');
    });
    assert.equal((await client.get('copy'))?.text(), 'restored');
  });
}

test('at etcd it loses no update and misses no deletion, and a long range is refused with the reason', async () => {
  await using etcd = await EtcdProcess.start();
  await using one = new QuorateClient({ endpoints: etcd.endpoint, timeoutMs });
  await using other = new QuorateClient({ endpoints: etcd.endpoint, timeoutMs });
  const clients = [one, other].map((client) => client.namespace('app/'));
  await Promise.all(
    Array.from({ length: 40 }, (_, index) => clients[index % 2].transact((tx) => tx.increment('n'))),
  );
  assert.equal((await one.get('app/n'))?.text(), '40');
  assert.equal(
    await one.lock('door', ({ held }) => one.transact((tx) => tx.increment('app/n'), { held })),
    41,
  );
  assert.equal(await countDuringDeletion(clients[0], 100), '99');
  await assert.rejects(countDuringDeletion(one, 200), {
    code: 'too-many-operations',
    outcome: 'none',
    hint: /At etcd/,
  });
  await assert.rejects(
    one.transact((tx) => tx.put('k', '', { ttlSeconds: 5 })),
    { code: 'unimplemented' },
  );
});
