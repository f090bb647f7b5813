// What the metrics, `quorate usage` and `quorate doctor` say about quotas and the reserve.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommand } from '@quorate/cli/testing';
import { type EmbeddedMember, openMember } from 'quorate';
import { eventually } from './harness/eventually.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const listenClientUrls = ['http://127.0.0.1:0'];
/** `printf %s tenants/a/ | sha256sum` begins with this. */
const idOfA = 'f6bd014e2cc9';

async function quorate(member: EmbeddedMember, line: string): Promise<string> {
  const environment = { QUORATE_ENDPOINTS: member.clientUrls[0] ?? '' };
  const { stdout, stderr } = await runCommand([...line.split(' '), '--timeout=2m'], { environment });
  return stdout + stderr;
}

async function findings(member: EmbeddedMember, check: string, flags = ''): Promise<string[]> {
  const report = JSON.parse(await quorate(member, `doctor --json ${flags}`.trim()));
  return report.findings.flatMap((each) => (each.check === check ? `${each.severity} ${each.text}` : []));
}

/** The samples whose names begin with `start`, without that start, from a scrape without a login. */
async function scrape(member: EmbeddedMember, start: string): Promise<string[]> {
  const text = await (await fetch(`${member.clientUrls[0]}/metrics`)).text();
  assert.doesNotMatch(text, /tenants/);
  return text.split('\n').flatMap((line) => (line.startsWith(start) ? line.slice(start.length) : []));
}

test('the reports show use and limit of the quotas', async (context) => {
  await using directory = await TemporaryDirectory.create();
  const user = { name: 'root', password: 'secret' };
  await using member = await openMember({ dataDir: directory.path, listenClientUrls, user });
  const { client } = member;
  const [root, app] = ['--user=root:secret', '--user=app:secret'];
  for (const name of ['root', 'app']) await client.users.add(name, { password: 'secret' });
  await quorate(member, 'role add app');
  await quorate(member, 'role grant-permission app read tenants/b/ --prefix');
  await quorate(member, 'user grant-role app app');
  await quorate(member, `auth enable ${root}`);
  for (const key of ['tenants/a/1', 'tenants/a/2', 'tenants/b/1']) await client.put(key, 'v');
  await client.quotas.set('tenants/a/', { maxKeys: 2 });
  await assert.rejects(client.put('tenants/a/3', 'v'), { code: 'quota-exceeded' });

  await context.test('the metrics name a quota by its id, and never by its prefix', async () => {
    assert.deepEqual(await scrape(member, 'quorate_prefix_quota_'), [
      `used{quota="${idOfA}",resource="bytes"} 24`,
      `used{quota="${idOfA}",resource="keys"} 2`,
      `limit{quota="${idOfA}",resource="keys"} 2`,
      `refusals_total{quota="${idOfA}"} 1`,
    ]);
  });

  await client.quotas.set('tenants/b/', { maxBytes: 1024 });
  await client.quotas.set(Buffer.from('t\xff\n', 'latin1'), { maxKeys: 5 });
  const prefixes = async (line: string): Promise<string[]> =>
    JSON.parse(await quorate(member, `${line} --json`)).quotas.map(({ prefix }) => prefix);

  await context.test('usage has the quotas that are no rows, and those above its prefix', async () => {
    const text = await quorate(member, `usage --limit=2 ${root}`);
    assert.match(text, new RegExp(`^tenants/a/ +${idOfA} +full +2 +2 +24 B +-$`, 'm'));
    assert.match(text, /^tenants\/b\/ +\w{12} +1 +- +12 B +1\.0 KiB\n\(1 more\)$/m);
    assert.deepEqual(await prefixes(`usage --limit=1 ${root}`), ['tenants/a/', 'tenants/b/', 't\\xff\\n']);
    assert.deepEqual(JSON.parse(await quorate(member, `usage tenants/a/1 --json ${root}`)).quotas, [
      { prefix: 'tenants/a/', id: idOfA, keys: 2, maxKeys: 2, bytes: 24, maxBytes: null, isCounting: false },
    ]);
  });

  await context.test('doctor warns of the full quota', async () => {
    assert.deepEqual(await findings(member, 'prefix quotas', root), [
      `warning tenants/a/ (id ${idOfA}) is full: 2 of 2 keys`,
    ]);
  });

  await context.test('a user sees only the quotas of what they may read', async () => {
    assert.deepEqual(await prefixes(`usage ${app}`), ['tenants/b/']);
    assert.deepEqual(await findings(member, 'prefix quotas', app), ['ok 1 quota, none near a limit']);
  });

  await context.test('the series of a removed quota go away', async () => {
    await client.quotas.remove('tenants/a/');
    const series = await scrape(member, 'quorate_prefix_quota_');
    assert.deepEqual([series.length, series.filter((line) => line.includes(idOfA))], [8, []]);
  });
});

test('a full store reports its reserve, and stays ready', async () => {
  await using directory = await TemporaryDirectory.create();
  const settings = { 'quota-backend-bytes': '4MiB' };
  await using member = await openMember({ dataDir: directory.path, listenClientUrls, settings });
  const { client } = member;
  await client.put('first', 'v');
  assert.deepEqual(await scrape(member, 'quorate_reserve_'), ['size_bytes 262144', 'used_bytes 0']);
  assert.deepEqual(await findings(member, 'reserve'), []);
  for (let count = 0; (await client.alarms()).length === 0; count += 1)
    await Promise.allSettled([client.put(`fill/${count}`, Buffer.alloc(20_000))]);
  for (let count = 0; count < 60; count += 1) await client.register(`services/${count}`, 'v'.repeat(1_000));
  await eventually('the reserve is in use', async () =>
    assert.ok(Number((await scrape(member, 'quorate_reserve_used_bytes '))[0]) > 0),
  );
  assert.match((await findings(member, 'reserve')).join(), /^warning [\d.]+ KiB of 256 KiB in use$/);
  assert.equal((await fetch(`${member.clientUrls[0]}/health`)).status, 503);
  assert.equal((await fetch(`${member.clientUrls[0]}/readyz`)).status, 200);
});

test('a cluster that is held at version 6 reports neither quotas nor a reserve', async () => {
  await using directory = await TemporaryDirectory.create();
  const settings = { 'hold-cluster-version': true };
  await using member = await openMember({ dataDir: directory.path, listenClientUrls, settings });
  await member.client.put('a/1', 'v');
  assert.match(await quorate(member, 'usage'), /^PREFIX .*\na\/ .*\n\(total\) .*\nleases: .*\n$/);
  assert.deepEqual(await findings(member, 'prefix quotas'), []);
  assert.deepEqual(await scrape(member, 'quorate_reserve_'), ['size_bytes 0', 'used_bytes 0']);
});
