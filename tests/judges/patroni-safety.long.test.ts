/** Patroni with the guide's settings, while an operator works on Quorate. `PatroniPair` checks that there is never a second primary. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type QuorateClient, QuorateError } from '@quorate/client';
import { missingCommand } from '../system/harness/command.ts';
import { rejectsWithCode } from '../system/harness/eventually.ts';
import { Guide } from '../system/harness/guide.ts';
import { findPostgres, type PatroniNode } from './patroni-node.ts';
import { PatroniPair } from './patroni-pair.ts';
import { ProgramsCluster } from './programs-cluster.ts';

const skip =
  missingCommand('patroni', 'patroni') ||
  (findPostgres() === null && 'PostgreSQL is not installed (Debian package postgresql)');
const settings = new Guide('docs/guides/etcd-programs.md').block('etcd3:');
const prefix = '/service/main/';
const leaderKey = `${prefix}leader`;

/** The longest TTL of an ephemeral key. With it, a busy machine demotes no primary. */
const patient = { ttl: 300, retry_timeout: 120 };
/** Patroni's defaults, for tests that wait for the TTL. */
const defaults = { ttl: 30, retry_timeout: 10 };

/** Makes the replica the primary, and returns the two servers in their new order. */
async function switchOver(pair: PatroniPair): Promise<readonly [PatroniNode, PatroniNode]> {
  const [former, next] = await pair.settled();
  await pair.replicatesFrom(former);
  // The command exits with 0 even if it is refused.
  assert.doesNotMatch(
    await former.control('switchover', '--force', '--candidate', next.name),
    /failed to write/,
  );
  await pair.waitUntil('the replica is promoted', async () => assert.ok(await next.primarySince()));
  await pair.replicatesFrom(next);
  return [next, former];
}

/** Puts ever smaller values below a prefix, until even an empty value is refused with `code`. */
async function fill(root: QuorateClient, below: string, code: string): Promise<void> {
  let count = 0;
  for (const bytes of [65_536, 4_096, 256, 0]) {
    try {
      for (;;) await root.put(`${below}${count++}`, new Uint8Array(bytes));
    } catch (error) {
      if (!(error instanceof QuorateError && error.code === code)) throw error;
    }
  }
}

test('the primary keeps running through an undo across a switchover, and through a change of the password', {
  skip,
}, async () => {
  await using cluster = await ProgramsCluster.start();
  await using root = cluster.connect();
  await using pair = await PatroniPair.start(cluster, settings, patient);
  await pair.settled();
  const { revision } = await root.put(`${prefix}note`, 'before');
  const [primary] = await switchOver(pair);
  await root.put(`${prefix}note`, 'after');
  const since = await primary.primarySince();
  const leader = await root.get(leaderKey);

  /** Waits until both nodes have published a new position in PostgreSQL's log, so that each has judged the store's state. */
  const bothGoOn = async (): Promise<void> => {
    const { revision: now } = await root.put('now', '');
    await pair.replicatesFrom(primary);
    await pair.waitUntil('both nodes write to the store', async () => {
      await pair.write(primary);
      for (const { name } of pair.nodes)
        assert.ok(((await root.get(`${prefix}members/${name}`))?.modRevision ?? 0) > now);
    });
    assert.equal(await primary.primarySince(), since);
  };

  // The primary writes the key `status` all the time.
  await cluster.run(`quorate undo --prefix ${prefix} --to ${revision} --yes --skip-changed`);
  assert.equal((await root.get(`${prefix}note`))?.text(), 'before');
  assert.equal((await root.get(leaderKey))?.modRevision, leader?.modRevision);
  await bothGoOn();

  await cluster.changePassword('patroni', async (user) => {
    await primary.pause(true);
    for (const node of pair.nodes) {
      await node.configureStore(await cluster.settings(settings, user));
      await node.stop();
      await node.start();
      await bothGoOn();
    }
    await primary.pause(false);
  });
  await bothGoOn();
});

test('a restore to before a switchover does not promote the former primary', { skip }, async () => {
  await using cluster = await ProgramsCluster.start();
  await using pair = await PatroniPair.start(cluster, settings, defaults);
  await pair.settled();
  await cluster.run('quorate snapshot save before.snapshot');
  const [primary, former] = await switchOver(pair);

  // The former primary misses a row, which its promotion would lose.
  await primary.query('ALTER ROLE replicator NOLOGIN');
  await primary.query('SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_replication');
  await pair.write(primary);

  await cluster.restore('before.snapshot');
  await pair.waitUntil('the primary steps down without a store', async () => {
    assert.equal(await primary.query('SELECT pg_is_in_recovery()'), 't');
  });
  await cluster.startMembers();
  await pair.waitUntil('there is a primary', async () =>
    assert.ok((await primary.primarySince()) ?? (await former.primarySince())),
  );
  assert.equal(await former.primarySince(), null);
  await primary.query('ALTER ROLE replicator LOGIN');
  await pair.replicatesFrom(primary);
});

test('with a full store and a full prefix, the replica takes over, and both servers restart and replicate again', {
  skip,
}, async () => {
  await using cluster = await ProgramsCluster.start(['--quota-backend-bytes=8MiB']);
  await using root = cluster.connect();
  await using pair = await PatroniPair.start(cluster, settings, defaults);
  const [former, next] = await pair.settled();
  await pair.replicatesFrom(former);
  await fill(root, `${prefix}ballast/`, 'quota-exceeded');
  await fill(root, 'ballast/', 'database-full');

  await former.kill();
  await pair.waitUntil('the replica takes over', async () => assert.ok(await next.primarySince()));
  await former.start();
  await pair.replicatesFrom(next);

  for (const node of [former, next]) await node.stop();
  await next.start();
  await pair.waitUntil('the primary is back', async () => assert.ok(await next.primarySince()));
  await former.start();
  await pair.replicatesFrom(next);
  await rejectsWithCode(root.put('ballast/more', ''), 'database-full');
});
