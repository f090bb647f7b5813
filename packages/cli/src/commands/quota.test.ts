import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { openMember } from 'quorate';
import { runCommand } from '../testing/run-command.ts';

async function start(settings = {}) {
  const temporary = await mkdtempDisposable(join(tmpdir(), 'quorate-quota-'));
  const directory = temporary.path;
  const listenClientUrls = ['http://127.0.0.1:0'];
  const member = await openMember({ dataDir: join(directory, 'data'), listenClientUrls, settings });
  await member.ready;
  const environment = {
    QUORATE_ENDPOINTS: member.clientUrls.join(),
    XDG_STATE_HOME: directory,
    HOME: directory,
  };
  /** Resolves to the output, or to the exit code and the error. */
  async function run(line: string, stdin = '', ask?: () => Promise<string>): Promise<string> {
    const words = ['--timeout=5m', ...line.split(' ')];
    const { code, stdout, stderr } = await runCommand(words, { environment, directory, stdin, ask });
    return code === 0 ? stdout : `${code} ${stderr}`;
  }
  return {
    client: member.client,
    run,
    [Symbol.asyncDispose]: async () => member.close().then(async () => temporary.remove()),
  };
}

function entries(prefix: string, count: number, value: string): [string, string][] {
  return Array.from({ length: count }, (_, index) => [`${prefix}${1000 + index}`, value]);
}

test('quotas are set, listed and removed, and a refused put names the prefix', async () => {
  await using store = await start();
  const { run } = store;
  assert.equal(await run('quota list'), 'no quotas\n');
  await run('put a/1 x');
  assert.match(await run('quota set a/ --bytes 100MiB --keys 1'), /^a\/ +4 B +100 MiB +1 +1 +full$/m);
  assert.match(
    await run('put a/2 x'),
    /^1 quorate: .* the quota of the prefix "a\/"\. Delete keys .*quota set/,
  );
  const raw = { prefix: 'b\\xff\\x1b', maxBytes: null, maxKeys: 5, bytes: 0, keys: 0, isCounting: false };
  assert.deepEqual(JSON.parse(await run('quota set b\\xff\\x1b --escaped --keys 5 --json')), raw);
  assert.match(await run('quota list'), /^b\\xff\\x1b +0 B +- +0 +5 +ok$/m);
  assert.match(await run('quota set a/ --keys 0'), /^a\/ .* 0 +closed$/m);
  assert.equal(await run('quota remove a/'), '1 quota removed\n');
  assert.deepEqual(JSON.parse(await run('quota remove a/ --json')), { removed: false });
  assert.deepEqual(JSON.parse(await run('quota list --json')), { quotas: [raw] });
  for (const [line, message] of [
    ['quota set a/', /^2 .*no limit given/],
    ['quota set a/ --bytes 100MB', /^2 .*--bytes: "100MB" is no size/],
    ['quota set a/ --keys 1e3', /^2 .*--keys must be a whole number/],
    ['quota set  --keys 1', /^2 .*the prefix is empty/],
    [`quota remove ${'a'.repeat(257)}`, /^2 .*at most 256/],
  ] as const) {
    assert.match(await run(line), message);
  }
});

test('only root changes quotas, even those of a prefix that the user may write', async () => {
  await using store = await start();
  const { client, run } = store;
  for (const name of ['root', 'app']) {
    await client.roles.add(name);
    await client.users.add(name, { password: 'secret', timeoutMs: 300_000 });
    await client.users.grantRole(name, name);
  }
  await client.roles.grantPermission('app', 'readwrite', { prefix: 'a/' });
  await client.authentication.enable();
  assert.match(await run('quota set a/ --keys 1 --user root:secret'), /^a\/ /m);
  for (const line of ['quota set a/ --keys 2', 'quota remove a/'])
    assert.match(
      await run(`${line} --user app:secret`),
      /^1 quorate: permission denied to the user app for the key or prefix "a\/"\. Only a user with the role root may set or remove quotas\.\s*$/,
    );
  assert.match(await run('quota list --user app:secret'), /^a\/ .* 1 +ok$/m);
});

test('below cluster version 7, the commands say how to raise it', async () => {
  await using store = await start({ 'hold-cluster-version': true });
  for (const line of ['quota set a/ --keys 1', 'quota list', 'quota remove a/'])
    assert.match(
      await store.run(line),
      /^1 .*cluster version 7, and the cluster has a lower one.*version raise/,
    );
});

test("a snapshot in etcd's format says that it lacks the quotas", async () => {
  await using store = await start();
  await store.run('put a/1 x');
  await store.run('quota set a/ --keys 1');
  assert.match(await store.run('snapshot save with.db --format etcd'), /^Left out: the quotas/m);
  assert.equal(JSON.parse(await store.run('snapshot status with.db --json')).keys, 1);
  await store.run('quota remove a/');
  const without = await store.run('snapshot save without.db --format etcd');
  assert.match(without, /HashKV/);
  assert.doesNotMatch(without, /quotas/);
});

const value = 'x'.repeat(3_000);
const refusals = {
  'quota-exceeded': {
    message: /the quota of the prefix "a\/"/,
    limit: async ({ run }) => run('quota set a/ --keys 200'),
    makeRoom: async ({ run }) => run('quota set a/ --keys 1000'),
  },
  'database-full': {
    message: /database space exceeded/,
    limit: async ({ client }) => client.putMany(entries('ballast/', 1_500, value), { chunked: true }),
    makeRoom: async ({ client }) => {
      await client.deleteRange({ prefix: 'ballast/' });
      while ((await client.alarms()).length > 0) await sleep(50);
    },
  },
};

for (const [code, { message, limit, makeRoom }] of Object.entries(refusals)) {
  test(`an import that ${code} stops halfway is completed by its advice`, async () => {
    await using store = await start({ 'quota-backend-bytes': '8MiB' });
    await limit(store);
    const file = entries('a/', 1_000, value)
      .map(([key]) => `${JSON.stringify({ key, value })}\n`)
      .join('');
    const refusal = await store.run('import', file);
    assert.match(refusal, message);
    const written = await store.client.count({ prefix: 'a/' });
    assert.ok(written > 0);
    assert.match(
      refusal,
      new RegExp(`^1 .* ${written} of 1000 keys were written\\. .*Delete keys.*run it again`),
    );
    await makeRoom(store);
    const rest = `${1000 - written} keys created, 0 overwritten, ${written} unchanged\n`;
    assert.equal(await store.run('import', file), rest);
  });
}

/** Deletes keys, and returns the command that brings them back. */
async function deleteKeys(client, count: number): Promise<string> {
  await client.putMany(entries('a/', count, value), { chunked: true });
  const { revision } = await client.deleteRange({ prefix: 'a/' });
  return `undo --prefix a/ --to ${revision - 1}`;
}

test('an undo that a quota stops halfway is taken back or completed by its advice', async () => {
  await using store = await start();
  const { client, run } = store;
  const undo = await deleteKeys(client, 300);
  await run('quota set a/ --keys 200');
  const advice =
    /^1 .*"a\/"\. Raise .* 128 of 300 keys were written\. Run it again with --to (\d+) .*--to (\d+) to take/;
  const [, , back] = advice.exec(await run(`${undo} --yes`)) ?? assert.fail('no advice');
  assert.match(await run(`undo --prefix a/ --to ${back} --yes`), /put back/);
  assert.equal(await client.count({ prefix: 'a/' }), 0);
  const [, again] = advice.exec(await run(`${undo} --yes`)) ?? assert.fail('no advice');
  await run('quota set a/ --keys 300');
  assert.match(await run(`undo --prefix a/ --to ${again} --yes`), /172 keys put back/);
  assert.equal(await client.count({ prefix: 'a/' }), 300);
});

for (const [count, ballast, state] of [
  [100, 2_100, 'Nothing was changed'],
  [1_000, 1_500, 'of 1000 keys were written'],
] as const) {
  test(`an undo of ${count} keys that a full store stops is completed by its advice, without the history`, async () => {
    await using store = await start({ 'quota-backend-bytes': '8MiB' });
    const { client, run } = store;
    const undo = await deleteKeys(client, count);
    // The store fills up while the command asks.
    const refusal = await run(undo, '', async () => {
      const [filled] = await Promise.allSettled([
        client.putMany(entries('ballast/', ballast, value), { chunked: true }),
      ]);
      assert.ok(filled.status === 'fulfilled' || filled.reason.code === 'database-full');
      return 'yes';
    });
    assert.match(refusal, new RegExp(`^1 .*database space exceeded.*${state}\\. Run it again with --to`));
    assert.doesNotMatch(refusal, /take them back/);
    await refusals['database-full'].makeRoom(store);
    await assert.rejects(client.get('a/1000', { revision: Number(undo.split(' ').at(-1)) }), {
      code: 'compacted',
    });
    assert.match(await run(`${undo} --yes`), /put back/);
    assert.equal(await client.count({ prefix: 'a/' }), count);
  });
}

test('quota set says which earlier limit it lifts', async () => {
  await using store = await start();
  const { run } = store;
  assert.doesNotMatch(await run('quota set a/ --bytes 1MiB --keys 0'), /lifted/);
  assert.doesNotMatch(await run('quota set a/b --bytes 1MiB'), /lifted/);
  assert.match(await run('quota set a/ --bytes 2MiB'), /^The earlier limit of 0 keys is lifted\./m);
  assert.doesNotMatch(await run('quota set a/ --bytes 1MiB'), /lifted/);
  assert.partialDeepStrictEqual(JSON.parse(await run('quota set a/ --keys 5 --json')), {
    maxBytes: null,
    lifted: { maxBytes: 2 ** 20 },
  });
});
