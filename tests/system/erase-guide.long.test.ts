/** Follows the recipe "Erase data" from its text, and then searches all files of all members for the data. */
import assert from 'node:assert/strict';
import { readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { openMember, type QuorateClient } from 'quorate';
import { eventually } from './harness/eventually.ts';
import { Guide } from './harness/guide.ts';
import { MemberProcess } from './harness/member-process.ts';
import { addMember, runMember } from './harness/new-member.ts';
import { runSnippet } from './harness/snippet.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { TestCluster } from './harness/test-cluster.ts';

const root = join(import.meta.dirname, '../..');
const page = 'docs/guides/namespaces.md';
const [deletion, restoration] = new Guide(page).blocks('last-erasure', 'restoreMember(');
const [, restartFlags] = /Restart each member.* with `(.*?)`/.exec(await readFile(join(root, page), 'utf8'));
const [secret, kept] = ['SECRET-7f3a', 'KEPT-91c4'];

/** The files below `directory` that contain `text`. */
async function filesWith(directory: string, text: string): Promise<string[]> {
  const found: string[] = [];
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile() && (await readFile(path)).includes(text)) found.push(relative(directory, path));
  }
  return found;
}

/** Puts the secret into keys, small and large values, old versions, and the answer that the client's session keeps. */
async function writeSecrets(client: QuorateClient): Promise<void> {
  const acme = client.namespace('tenants/acme/');
  for (let index = 0; index < 20; index += 1) {
    await client.put(`tenants/other/${index}`, kept);
    await acme.put(`${secret}/${index % 7}`, `${secret} `.repeat(index % 2 === 0 ? 1 : 2000));
  }
  await acme.put('expiring', secret, { ttlSeconds: 3600 });
  await acme.put(`${secret}/0`, 'replaced', { previous: true });
}

async function replace(cluster: TestCluster, old: MemberProcess, flags: readonly string[]): Promise<void> {
  const { name, clientPort, peerPort, dataDirectory } = old.plan;
  const endpoints = cluster.endpoints.filter((each) => each !== old.endpoint);
  await runMember(cluster, ['safe-to-stop', name]);
  await old.stop();
  await runMember(cluster, ['remove', name], endpoints);
  await rm(dataDirectory, { recursive: true });
  const successor = await addMember(cluster, { name, clientPort, peerPort, endpoints, flags });
  cluster.replace(old, successor);
  successor.start();
  await eventually(`${name} votes`, async () =>
    assert.equal((await cluster.client.status(successor.endpoint)).isLearner, false),
  );
}

const onDisk = ['sqlite', 'segments', 'lmdb'];
for (const { title, engines, flags, isOld = false } of [
  { title: 'in the mode nilext', engines: onDisk, flags: () => ['--replication=nilext'] },
  { title: 'with a continuous backup', engines: onDisk, flags: (url) => [`--backup-url=${url}`] },
  { title: 'with the engine memory', engines: ['memory', 'memory', 'memory'], flags: () => [] },
  // A low count stands for the entries after which a cluster compacts its log, and needs no restart.
  {
    title: 'that has compacted its log before',
    engines: onDisk,
    flags: () => ['--snapshot-count=200', '--snapshot-catchup-entries=100'],
    isOld: true,
  },
]) {
  test(`no file has the data in a cluster ${title}`, async () => {
    await using bucket = await TemporaryDirectory.create();
    const flagsOf = (index: number) => [`--engine=${engines[index]}`, ...flags(`file://${bucket.path}`)];
    await using cluster = await TestCluster.start({ flagsOf });
    await using writer = cluster.connect();
    if (isOld) for (let count = 0; count < 400; count += 1) await writer.put('earlier', '');
    await writeSecrets(writer);

    await runSnippet(deletion, { client: cluster.client });
    await writer.close();
    await cluster.catchUp();
    await cluster.client.defragment();
    for (const { plan } of cluster.members)
      assert.notDeepEqual(await filesWith(plan.dataDirectory, secret), [], 'a defragmentation is not enough');

    for (const old of isOld ? [] : cluster.members) {
      await runMember(cluster, ['safe-to-stop', old.name]);
      await old.stop();
      const member = new MemberProcess({ ...old.plan, args: [...old.plan.args, ...restartFlags.split(' ')] });
      cluster.replace(old, member);
      await cluster.startAll();
    }
    for (const [index, old] of cluster.members.entries()) await replace(cluster, old, flagsOf(index));

    assert.equal((await cluster.agreedContent({ prefix: 'tenants/' })).length, 20);
    for (const member of cluster.members) {
      await member.kill();
      assert.notDeepEqual(await filesWith(member.plan.dataDirectory, kept), [], 'the search finds data');
    }
    assert.deepEqual(await filesWith(cluster.directory, secret), []);
  });
}

for (const engine of ['sqlite', 'segments', 'lmdb', 'memory']) {
  test(`no file of a single embedded member has the data: ${engine}`, async () => {
    await using directory = await TemporaryDirectory.create();
    await symlink(join(root, 'node_modules'), join(directory.path, 'node_modules'));
    const options = { dataDir: join(directory.path, 'data'), settings: { engine } };
    {
      await using member = await openMember(options);
      await writeSecrets(member.client);
    }
    const opening = `import { openMember } from 'quorate';
      const member = await openMember(${JSON.stringify(options)});
      const { client } = member;`;
    await writeFile(join(directory.path, 'erase.mjs'), [opening, deletion, restoration].join('\n'));
    assert.notDeepEqual(await filesWith(options.dataDir, secret), []);
    await new Guide(page, directory.path).succeeds('node --conditions=quorate-source erase.mjs');

    {
      await using member = await openMember(options);
      assert.equal(await member.client.count({ prefix: 'tenants/' }), 20);
    }
    await rm(join(directory.path, 'node_modules'));
    assert.notDeepEqual(await filesWith(options.dataDir, kept), [], 'the search finds data');
    assert.deepEqual(await filesWith(directory.path, secret), []);
  });
}
