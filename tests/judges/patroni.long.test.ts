import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { missingCommand } from '../system/harness/command.ts';
import { eventually } from '../system/harness/eventually.ts';
import { freePortRange, freePorts } from '../system/harness/free-ports.ts';
import { Guide } from '../system/harness/guide.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { EtcdProcess } from '../compatibility/harness/etcd-process.ts';
import { debianEtcd, missingDebianEtcd } from '../compatibility/harness/etcd-release.ts';
import { Gateway } from './moves/gateway.ts';
import { MovingStore } from './moves/moving-store.ts';
import { findPostgres, type PatroniMember, PatroniNode, type PatroniOptions } from './patroni-node.ts';

const programs = findPostgres();
const skip =
  missingCommand('patroni', 'patroni') ||
  (programs === null && 'PostgreSQL is not installed (Debian package postgresql)');

/** Waits until Patroni has one primary, and a replica that follows it. Returns them. */
async function pairOf(nodes: readonly PatroniNode[]): Promise<readonly [PatroniNode, PatroniNode]> {
  const isThere = ({ role, state }: PatroniMember, roles: readonly string[]): boolean =>
    roles.includes(role) && ['running', 'streaming'].includes(state);
  return eventually('there are a primary and a replica', async () => {
    const members = await (nodes[0] as PatroniNode).members();
    const find = (roles: readonly string[]): PatroniNode => {
      const found = members.find((member) => isThere(member, roles));
      const node = nodes.find(({ name }) => name === found?.name);
      assert.ok(node, `no ${roles[0]} in ${JSON.stringify(members)}`);
      return node;
    };
    return [find(['leader', 'master', 'primary']), find(['replica'])];
  });
}

async function startNodes(
  context: TestContext,
  options: Pick<PatroniOptions, 'directory' | 'endpoints' | 'isPatient'>,
): Promise<readonly PatroniNode[]> {
  assert.ok(programs !== null);
  const nodes: PatroniNode[] = [];
  for (const name of ['one', 'two']) {
    const [restPort = 0, postgresPort = 0] = await freePorts(2);
    nodes.push(await PatroniNode.create({ name, programs, restPort, postgresPort, ...options }));
  }
  context.after(() => Promise.all(nodes.map((node) => node.kill())));
  for (const node of nodes) await node.start();
  return nodes;
}

test('Patroni keeps PostgreSQL available while hosts and members fail', { skip }, async (context) => {
  await using directory = await TemporaryDirectory.create();
  await using cluster = await TestCluster.start({ secure: false, electionTimeoutMs: 1_000 });
  const nodes = await startNodes(context, { directory: directory.path, endpoints: cluster.endpoints });

  const [primary, replica] = await pairOf(nodes);
  await primary.query('CREATE TABLE kept (number int)');
  await primary.query('INSERT INTO kept VALUES (1)');

  // The primary renews its lease at another member, and stays.
  await (await cluster.leader()).kill();
  const renewed = await cluster.client.get('/service/judge/status');
  await primary.query('INSERT INTO kept VALUES (2)');
  await eventually('the primary goes on', async () => {
    const status = await cluster.client.get('/service/judge/status');
    assert.ok((status?.modRevision ?? 0) > (renewed?.modRevision ?? 0));
  });
  assert.equal((await pairOf(nodes))[0], primary);
  await cluster.startAll();

  await eventually('the replica has everything', async () => {
    assert.equal(await replica.query('SELECT count(*) FROM kept'), '2');
  });
  await primary.kill();
  await eventually('the replica takes over', () => replica.query('INSERT INTO kept VALUES (3)'));
  await primary.start();
  await eventually('the old primary follows', async () => {
    assert.equal(await primary.query('SELECT count(*) FROM kept'), '3');
    assert.equal(await primary.query('SELECT pg_is_in_recovery()'), 't');
  });
  assert.deepEqual(await pairOf([replica, primary]), [replica, primary]);
});

test('Patroni keeps its primary while its store moves from etcd and back', {
  skip: skip || missingDebianEtcd,
}, async (context) => {
  await using directory = await TemporaryDirectory.create();
  await using store = await MovingStore.start(debianEtcd);
  const nodes = await startNodes(context, {
    directory: directory.path,
    endpoints: [store.endpoint],
    isPatient: true,
  });
  const [primary, replica] = await pairOf(nodes);
  await primary.query('CREATE TABLE kept (number int)');

  const gateway = new Gateway(store.endpoint);
  // A primary that steps down restarts, and one that is elected again writes the key of the leader.
  const tenure = async (): Promise<readonly unknown[]> => [
    await gateway.get('/service/judge/leader'),
    await primary.query('SELECT pg_postmaster_start_time(), pg_is_in_recovery()'),
  ];
  const first = await tenure();
  for (const [index, move] of [() => store.moveToQuorate(), () => store.moveToEtcd()].entries()) {
    // If the store vanishes in the middle of its cycle, Patroni does not retry, and demotes a primary that is not paused.
    await primary.pause(true);
    await move();
    // Each node publishes its position in the log of PostgreSQL, under the lease that it had before.
    const revision = await gateway.revision();
    await primary.query(`INSERT INTO kept VALUES (${index})`);
    await eventually('both nodes write to the new store', async () => {
      for (const { name } of nodes) {
        assert(Number((await gateway.get(`/service/judge/members/${name}`)).mod_revision) > revision);
      }
      assert.equal(await replica.query('SELECT count(*) FROM kept'), String(index + 1));
    });
    await primary.pause(false);
    assert.deepEqual(await pairOf(nodes), [primary, replica]);
    assert.deepEqual(await tenure(), first);
  }
});

test('the steps of "From etcd to Quorate" move a paused Patroni whose database takes writes', {
  skip: skip || missingDebianEtcd,
}, async (context) => {
  const page = 'docs/getting-started/from-etcd.md';
  await using directory = await TemporaryDirectory.create();
  const base = await freePortRange(4);
  await using etcd = await EtcdProcess.start({ endpoint: `127.0.0.1:${base}`, peerPort: base + 1 });
  const target = `127.0.0.1:${base + 2}`;
  const nodes = await startNodes(context, {
    directory: directory.path,
    endpoints: [etcd.endpoint],
    isPatient: true,
  });
  const [primary, replica] = await pairOf(nodes);
  await primary.query('CREATE TABLE kept (number int)');
  const tenure = async (endpoint: string): Promise<readonly unknown[]> => [
    (await new Gateway(endpoint).get('/service/judge/leader')).value,
    await primary.query('SELECT pg_postmaster_start_time(), pg_is_in_recovery()'),
  ];
  const publishesTo = async (gateway: Gateway): Promise<void> => {
    const revision = await gateway.revision();
    await eventually(`Patroni writes to ${gateway.endpoint}`, async () => {
      await primary.query('INSERT INTO kept VALUES (1)');
      for (const key of ['status', 'members/one', 'members/two'])
        assert(Number((await gateway.get(`/service/judge/${key}`)).mod_revision) > revision, key);
    });
  };
  const first = await tenure(etcd.endpoint);

  const guide = new Guide(page, directory.path, { 2379: base, 10000: 2, 12379: base + 2 });
  const text = await readFile(join(import.meta.dirname, '../..', page), 'utf8');
  const allowed = /`(--allow-overwrites [^`]+)`/.exec(text)?.[1]?.replaceAll('SCOPE', 'judge');
  await primary.pause(true);
  const moved = await guide.succeeds(`${guide.block('--port-offset').trim()} ${allowed}`);
  const [serve = '', printedCompare = ''] = moved.match(/(?<=^ {2}npx )quorate .*/gm) ?? [];
  await using member = guide.start(serve);
  await member.prints(/ready to serve client requests/);
  await publishesTo(new Gateway(etcd.endpoint));
  assert.match(await guide.succeeds(printedCompare), /\d+ allowed overwrites/);
  const compare = guide.block('--compare').trim();
  await guide.succeeds(`${compare} ${allowed}`);
  const refused = await guide.run(compare);
  assert.equal(refused.code, 1);
  assert.match(refused.stdout, /first key: \/service\/judge\/[^]*--allow-overwrites/);

  for (const node of nodes) {
    await node.configureStore(JSON.stringify({ etcd3: { hosts: [target] } }));
    await node.stop();
    await node.start();
  }
  await etcd.stop();
  await publishesTo(new Gateway(target));
  await primary.pause(false);
  assert.deepEqual(await pairOf(nodes), [primary, replica]);
  assert.deepEqual(await tenure(target), first);
});
