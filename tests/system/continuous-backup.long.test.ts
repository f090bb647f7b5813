/** A cluster loses its leaders and then all of its disks, and comes back from its continuous backup. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { startS3Server, withoutS3Server } from '@quorate/backup/testing/s3-server';
import { type KeyValue, QuorateClient } from '@quorate/client';
import { quorate } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePortRange } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { backedUp as hasRevision } from './harness/small-backup.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { requestTimeoutMs, TestCluster } from './harness/test-cluster.ts';

type Target = {
  readonly url: string;
  /** For the members and the commands. */
  readonly flags: readonly string[];
  readonly secrets: readonly string[];
};

type Acknowledged = { readonly key: string; readonly revision: number; readonly atMs: number };

/** Writers that create keys which never change, and overwrite and delete others. */
class Load implements AsyncDisposable {
  readonly acknowledged: Acknowledged[] = [];
  readonly #stop = new AbortController();
  readonly #lanes: Promise<unknown>;

  constructor(client: QuorateClient) {
    this.#lanes = Promise.all(['a', 'b', 'c', 'd'].map(async (lane) => this.#write(client, lane)));
  }

  /** Waits for so many further writes. */
  async advances(count = 40): Promise<void> {
    const goal = this.acknowledged.length + count;
    await Promise.race([
      this.#lanes,
      eventually('the load goes on', () => assert(this.acknowledged.length >= goal)),
    ]);
  }

  async #write(client: QuorateClient, lane: string): Promise<void> {
    const { signal } = this.#stop;
    try {
      for (let number = 0; ; number++) {
        const key = `load/${lane}/${number}`;
        const { revision } = await client.put(key, `value of ${key}`, { signal });
        this.acknowledged.push({ key, revision, atMs: performance.now() });
        if (number % 3 === 0) await client.delete(`hot/${number % 7}`, { signal });
        else await client.put(`hot/${number % 7}`, key, { signal });
        await sleep(40);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#lanes;
  }
}

async function readAll(client: QuorateClient) {
  const { items, revision } = await client.rangePage({ prefix: '' });
  const describe = (item: KeyValue): string =>
    `${item.keyText()}=${item.text()} ${item.createRevision} ${item.modRevision} v${item.version} ${item.lease}`;
  const [leases, users] = [await client.leases(), await client.users.list()];
  return { revision, items: items.map(describe), leases, users };
}

async function restore({ url, flags }: Target, members: number, ...moment: string[]): Promise<TestCluster> {
  await using stack = new AsyncDisposableStack();
  const cluster = stack.use(await TestCluster.prepare({ members, secure: true }));
  const initialCluster = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  for (const { name, plan } of cluster.members) {
    const own = [`--name=${name}`, `--data-dir=${plan.dataDirectory}`, `--initial-cluster=${initialCluster}`];
    const { code, stderr } = await quorate([
      'backup',
      'restore',
      url,
      '--bump-revision=0',
      ...flags,
      ...moment,
      ...own,
    ]);
    assert.equal(code, 0, stderr);
  }
  for (const member of cluster.members) member.start();
  await cluster.leader();
  stack.move();
  return cluster;
}

async function backedUp(cluster: TestCluster, revision: number): Promise<number> {
  return eventually(`the backup has revision ${revision}`, async () => {
    const { backup } = await cluster.client.diagnose((await cluster.leader()).endpoint);
    const newest = backup?.newest?.revision ?? 0;
    assert(newest >= revision, JSON.stringify(backup));
    return newest;
  });
}

async function killLeader(cluster: TestCluster, load: Load): Promise<void> {
  await (await cluster.leader()).kill();
  await load.advances();
  await cluster.startAll();
}

/** Runs a cluster until all of it is lost. Resolves to what its clients have seen. */
async function liveAndDie({ url, flags, secrets }: Target) {
  await using cluster = await TestCluster.start({ secure: true, flags: [`--backup-url=${url}`, ...flags] });
  const { client } = cluster;
  await backedUp(cluster, 1);
  await client.roles.add('reader');
  await client.roles.grantPermission('reader', 'read', { prefix: 'leased/' });
  await client.users.add('alice', { password: 'wonderland' });
  await client.users.grantRole('alice', 'reader');
  const firstLease = await client.createLease({ ttlSeconds: 3_600 });
  await client.put('leased/first', 'one', { lease: firstLease.id });

  await using load = new Load(client);
  await load.advances();
  // The leader dies just after this read, most likely before it has uploaded that revision.
  const earlier = await readAll(client);
  await killLeader(cluster, load);
  await client.revokeLease(firstLease.id);
  await client.users.remove('alice');
  await client.users.add('bob');
  const lastLease = await client.createLease({ ttlSeconds: 3_600 });
  await killLeader(cluster, load);
  const { revision } = await client.put('leased/last', 'two', { lease: lastLease.id });
  const promised = await backedUp(cluster, revision);
  const doctor = await quorate(['doctor'], { environment: cluster.environment() });
  assert.match(doctor.stdout, /backup .* holds revisions 1 to \d+/);

  await load.advances();
  await Promise.all(cluster.members.map(async (member) => member.kill()));
  const diedMs = performance.now();
  for (const { plan } of cluster.members) await rm(plan.dataDirectory, { recursive: true });
  for (const text of [doctor.stdout, ...cluster.members.map((member) => member.output())]) {
    assert(!secrets.some((secret) => text.includes(secret)), 'a secret was printed');
  }
  return { earlier, promised, diedMs, acknowledged: load.acknowledged, firstLease, lastLease };
}

async function losesAllDisks(t: TestContext, target: Target, members: number): Promise<void> {
  const { earlier, promised, diedMs, acknowledged, firstLease, lastLease } = await liveAndDie(target);
  {
    await using cluster = await restore(target, members);
    const { revision, items, leases, users } = await readAll(cluster.client);
    assert(revision >= promised, `the leader had reported revision ${promised}, and ${revision} came back`);
    const found = new Set(items);
    for (const { key, revision: at } of acknowledged.filter((write) => write.revision <= revision)) {
      assert(found.has(`${key}=value of ${key} ${at} ${at} v1 0`), `${key} of revision ${at} is missing`);
    }
    assert.deepEqual({ leases, users }, { leases: [lastLease.id], users: ['bob', 'root'] });
    // The time depends on the machine, so the simulator judges its limit.
    const lost = acknowledged.filter((write) => write.revision > revision);
    const seconds = ((diedMs - (lost[0]?.atMs ?? diedMs)) / 1000).toFixed(1);
    t.diagnostic(`${lost.length} of ${acknowledged.length} writes are lost, those of the last ${seconds} s`);
  }
  await using cluster = await restore(target, 1, `--revision=${earlier.revision}`);
  assert.deepEqual(await readAll(cluster.client), earlier);
  await using alice = cluster.connect({ user: { name: 'alice', password: 'wonderland' } });
  assert.equal((await alice.get('leased/first'))?.text(), 'one');
  await assert.rejects(alice.get('hot/1'), { code: 'permission-denied' });
  await cluster.client.revokeLease(firstLease.id);
  assert.equal(await alice.get('leased/first'), null);
}

test('all disks are lost, and a folder has the backup', async (t) => {
  await using directory = await TemporaryDirectory.create();
  const members = process.env['QUORATE_TEST_SHORT'] === undefined ? 3 : 1;
  await losesAllDisks(t, { url: pathToFileURL(directory.path).href, flags: [], secrets: [] }, members);
});

test('all disks are lost, and S3 has the encrypted backup', { skip: withoutS3Server }, async (t) => {
  await using directory = await TemporaryDirectory.create();
  const server = await startS3Server();
  t.after(async () => server.stop());
  const [keyFile, key] = [join(directory.path, 'backup.key'), randomBytes(32).toString('hex')];
  await writeFile(keyFile, key);
  const flags = [
    `--backup-key-file=${keyFile}`,
    `--backup-s3-endpoint=${server.secureEndpoint}`,
    `--backup-ca-file=${server.caFile}`,
    `--backup-credentials-file=${server.credentialsFile}`,
  ];
  const secrets = [key, server.environment['AWS_SECRET_ACCESS_KEY'] ?? ''];
  await losesAllDisks(t, { url: `${server.url}/cluster`, flags, secrets }, 1);
});

test('the guide works, with "quorate up" for its member', async () => {
  await using directory = await TemporaryDirectory.create();
  const base = await freePortRange(2);
  const guide = new Guide('docs/operating/backup.md', directory.path);
  const [begin = '', check = '', goBack = ''] = [
    guide.block('openssl rand'),
    ...new Guide('docs/operating/restore.md').blocks('backup verify', '10m ago'),
  ].map((block) => block.replaceAll('file:///mnt', pathToFileURL(directory.path).href));
  const [makeKey = '', serve = ''] = begin.split('\n');
  await guide.succeeds(makeKey);
  await using cluster = guide.start(serve.replace('serve', `up --members 1 --base-port ${base}`));
  await cluster.prints(/Ready: /);
  const endpoint = `127.0.0.1:${base}`;
  await using client = new QuorateClient({ endpoints: endpoint, timeoutMs: requestTimeoutMs });
  const holds = async (revision: number): Promise<void> =>
    eventually('the backup has the write', async () => {
      assert.equal((await client.diagnose(endpoint)).backup?.newest?.revision, revision);
    });
  await holds((await client.put('color', 'blue')).revision);
  const moment = new Date().toISOString();
  await holds((await client.delete('color')).revision);

  assert.match(await guide.succeeds(check), /REVISIONS[^]*: ok\n/);
  assert.match((await guide.run(goBack)).stderr, /10m ago|before|oldest/);
  assert.match(await guide.succeeds(goBack.replace('10m ago', moment)), /^restored 1 key /);
});

test('"quorate up" says why it waits, and refuses a cluster that it has created anew without the backup', async () => {
  await using directory = await TemporaryDirectory.create();
  const [base, bucket] = [await freePortRange(6), join(directory.path, 'bucket')];
  const guide = new Guide('docs/operating/backup.md', directory.path);
  guide.useEndpoint(`127.0.0.1:${base}`);
  const up = `quorate up --base-port ${base} --data-dir cluster`;
  const withBackup = `${up} --backup-url ${pathToFileURL(bucket).href}`;
  {
    // A link to itself fails every search.
    await symlink(bucket, bucket);
    await using lost = guide.start(withBackup);
    await lost.prints(/waits: must see whether .* --start-empty/);
    await rm(bucket);
    await lost.prints(/Ready: /);
    await guide.succeeds('quorate put color blue');
    await hasRevision(pathToFileURL(bucket).href, 2);
  }
  await rm(join(directory.path, 'cluster'), { recursive: true });
  {
    await using recreated = guide.start(up);
    await recreated.prints(/Ready: /);
    await guide.succeeds('quorate put color red');
  }
  assert.match((await guide.run(withBackup)).stderr, /was created without .*backup-url.* --start-empty/);
  await using kept = guide.start(`${withBackup} --start-empty`);
  await kept.prints(/Ready: /);
  assert.match(await guide.succeeds('quorate get color'), /red/);
});
