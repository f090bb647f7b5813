/** Saves the complete programs of the guides for applications as their readers do, and runs them against one member. */
import assert from 'node:assert/strict';
import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { openMember, QuorateClient } from 'quorate';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const directory = await TemporaryDirectory.create();
await symlink(join(import.meta.dirname, '../../node_modules'), join(directory.path, 'node_modules'));
const member = await openMember({
  dataDir: join(directory.path, 'data'),
  listenClientUrls: ['http://127.0.0.1:0'],
});
await member.ready;
const { host, port } = new URL(member.clientUrls[0] ?? '');
const ports = { 2379: Number(port) };
after(async () => {
  await member.close();
  await directory[Symbol.asyncDispose]();
});

const command = 'node --conditions=quorate-source program.mjs';
const save = (code: string): Promise<void> => writeFile(join(directory.path, 'program.mjs'), code);

async function outputOf(guide: Guide, code: string, variables = ''): Promise<string> {
  await save(code);
  return guide.succeeds(`${variables} ${command}`);
}

test('pagination', async () => {
  const guide = new Guide('docs/guides/pagination.md', directory.path, ports);
  const [people, names, files, fileNames] = guide.blocks(
    'readPage(',
    'ada, bob',
    'rangePage(',
    'a.txt, b.txt',
  );
  assert.equal(await outputOf(guide, people), names);
  // The keys of the people follow those of the files, and must not appear.
  assert.equal(await outputOf(guide, files), fileNames);
});

test('counters, typed values, live values and a moved key', async () => {
  const guide = new Guide('docs/guides/values.md', directory.path, ports);
  const [counter, typed, converted] = guide.blocks('seats', 'wallets/', 'products/');
  const [live, move] = guide.blocks('waitForRevision', 'carts/');
  assert.equal(await outputOf(guide, counter), 'visit 1\nthere are not enough seats\n');
  assert.equal(await outputOf(guide, typed), "{ owner: 'Ada', balance: 5 }\n");
  assert.equal(await outputOf(guide, converted), '{ price: 1250 }\n');
  assert.equal(await outputOf(guide, live), 'blue\n');
  assert.match(await outputOf(guide, move), /^seconds left: 3\d{3}\n$/);
  assert.equal(await member.client.get('carts/guest-7'), null);
});

test("Redis' sets, hashes and lists", async () => {
  const guide = new Guide('docs/guides/replace-redis.md', directory.path, ports);
  const [sets, lists] = guide.blocks('SADD', 'RPUSH').map(
    (code) => `import { QuorateClient } from 'quorate';
      const client = new QuorateClient({ endpoints: ['127.0.0.1:${ports[2379]}'] });
      ${code}
      await client.close();`,
  );
  assert.equal(await outputOf(guide, sets), 'true\ntrue\n1\nada\nAda\nlogins 5\nname Ada\n');
  assert.equal(await member.client.count({ prefix: 'profiles/7/' }), 0);
  assert.equal(await outputOf(guide, lists), "/home [ '/cart', '/pay' ]\n");
});

test('a job', async () => {
  const guide = new Guide('docs/guides/jobs.md', directory.path, ports);
  await save(guide.block('makes the report'));
  await using program = guide.start(command);
  await program.prints(/^process \d+ makes the report of \S+:\d[05]\.000Z\n/);
});

test('slow calls and spans', async () => {
  const guide = new Guide('docs/guides/tracing.md', directory.path, ports);
  const [slow, traced] = guide.blocks('slow call', 'ConsoleSpanExporter');
  assert.match(await outputOf(guide, slow), /^slow call: lock took \d+ ms/m);
  const spans = await outputOf(guide, traced);
  assert.deepEqual(spans.match(/(?<=^ {2}name: ').*(?=')/gm), ['quorate put', 'quorate get', 'checkout']);
  assert.equal(new Set(spans.match(/traceId: '\w+'/g)).size, 1);
});

const readme = new Guide('packages/client/README.md', directory.path, ports);

test('keys and a lease', async () => {
  const [keys, printed, lease] = readme.blocks('putMany', 'blue null', 'grantLease');
  assert.equal(await outputOf(readme, keys), printed);
  assert.equal(await outputOf(readme, lease), 'the lease has ended\nnull\n');
});

// This comes last, because it turns authentication on.
test('users', async () => {
  const { users, authentication } = member.client;
  await users.add('root', { password: 'secret' });
  await users.grantRole('root', 'root');
  await authentication.enable();
  await outputOf(readme, readme.block('grantRole'), 'ROOT_PASSWORD=secret BOB_PASSWORD=other');
  const user = { name: 'bob', password: 'other' };
  await using bob = new QuorateClient({ endpoints: host, user, timeoutMs: 600_000 });
  await bob.put('app/color', 'blue');
  await assert.rejects(bob.put('color', 'blue'), { code: 'permission-denied' });
});
