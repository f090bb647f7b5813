import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, test } from 'node:test';
import type { KeyValue } from '@quorate/client';
import { ExpiryReader } from '@quorate/admin/transfer';
import { openMember } from 'quorate';
import { type CommandResult, runCommand } from '../testing/run-command.ts';
import { KeyImport } from '../export/key-import.ts';

const directory = await mkdtemp(join(tmpdir(), 'quorate-export-'));
const member = await openMember({ dataDir: directory, listenClientUrls: ['http://127.0.0.1:0'] });
const { client } = member;
after(async () => {
  await member.close();
  await rm(directory, { recursive: true });
});
await member.ready;
const environment = { QUORATE_ENDPOINTS: member.clientUrls.join() };
const hour = 3_600;

async function quorate(line: string, stdin = ''): Promise<CommandResult> {
  return runCommand(['--timeout', '2m', ...line.split(' ')], { environment, stdin });
}

const lineOf = (key: string, fields: object): string => `${JSON.stringify({ key, value: '', ...fields })}\n`;

test('keys of granted leases travel with their mark, and then expire', async () => {
  await client.put('a/session', '', { lease: (await client.createLease({ ttlSeconds: hour })).id });
  await client.put('a/plain', '');
  for (const option of ['', ' --include-leased']) {
    const { stdout: file } = await quorate(`export a/${option}`);
    if (option === '') assert.match(file, /"a\/session".*"expiresAt".*"leased":true/);
    await client.deleteRange({ prefix: 'a/' });
    const { stdout } = await quorate(`import --json${option}`, file);
    assert.deepEqual(JSON.parse(stdout), { created: 2, overwritten: 0, unchanged: 0, expired: 0, leased: 0 });
    const left = await client.ttl('a/session');
    assert(left !== null && left <= hour, `${left}`);
  }
});

test('an import takes no key from a live lease, unless it is asked to overwrite another value', async () => {
  const { id: lease } = await client.createLease({ ttlSeconds: hour });
  const values = { [`h/lock/${lease.toString(16)}`]: '', 'h/service': '', 'h/leader': 'another' };
  const keys = Object.keys(values);
  for (const key of keys) await client.put(key, values[key], { lease });
  const file = keys
    .map((key, index) => lineOf(key, index === 0 ? {} : { ttlSeconds: 2 * hour, leased: true }))
    .join('');
  const areHeld = async () => (await client.getMany(keys)).map((entry) => entry?.lease === lease);
  assert.match((await quorate('import', file)).stderr, /^Left out: 1 key.*\nAnother expiry.*2 keys/);
  assert.deepEqual(await areHeld(), [true, true, true]);
  await quorate('import --include-leased', file);
  assert.deepEqual(await areHeld(), [true, true, false]);
});

test('the locks and registrations of a single embedded member are leased keys, although they count downtime', async () => {
  await using lock = await client.lock('o/lock', { ttlSeconds: hour });
  await using registration = await client.register('o/service', 'here', { ttlSeconds: hour });
  await registration.ready;
  const { stdout: file } = await quorate('export o/');
  assert.equal(file.match(/"leased":true/g)?.length, 2);
  const { stdout } = await quorate('import --json', file.replace('"here"', '"elsewhere"'));
  assert.deepEqual(JSON.parse(stdout), { created: 0, overwritten: 0, unchanged: 1, expired: 0, leased: 1 });
  await client.put('o/guarded', '', { held: lock.held });
});

test("a key that has the file's value gets the file's expiry", async () => {
  const ttls = { 'e/permanent': Infinity, 'e/longer': 9 * hour, 'e/shorter': hour };
  for (const [key, ttlSeconds] of Object.entries(ttls))
    await client.put(key, '', ttlSeconds === Infinity ? {} : { ttlSeconds });
  const { stdout: file } = await quorate('export e/');
  for (const key of Object.keys(ttls)) await client.expire(key, 5 * hour);
  assert.equal((await quorate('import', file)).stdout, '0 keys created, 3 overwritten, 0 unchanged\n');
  for (const [key, seconds] of Object.entries(ttls))
    assert.equal(Math.round((await client.ttl(key))! / hour), seconds / hour, key);
});

test('an import leaves out what has expired, ends a permanent copy, and renews nothing the second time', async () => {
  await client.put('b/permanent', '');
  const file =
    lineOf('b/expired', { expiresAt: '2020-01-01T00:00:00Z', ttlSeconds: hour }) +
    lineOf('b/permanent', { expiresAt: '2999-01-01T00:00:00Z', ttlSeconds: hour });
  const { stdout, stderr } = await quorate('import', file);
  assert.equal(stdout, '0 keys created, 1 overwritten, 0 unchanged\n');
  assert.match(stderr, /^Left out: 1 key whose time has passed/);
  assert.equal(await client.get('b/expired'), null);
  const { lease } = (await client.get('b/permanent'))!;
  assert.equal((await client.leaseStatus(lease))?.ttlSeconds, hour);
  assert.equal((await quorate('import', file)).stdout, '0 keys created, 0 overwritten, 1 unchanged\n');
  assert.match(
    (await quorate('import', file + lineOf('c', { ttlSeconds: '1h' }))).stderr,
    /line 3: ttlSeconds/,
  );
});

test('the time since the start of an import counts', async () => {
  const datesMs = [0];
  const keys = new KeyImport(client, {}, { dateMs: async () => datesMs.shift() ?? 2 * hour * 1000 });
  const entries = [1, 3].map((hours) => ({
    key: Buffer.from(`c/${hours}`),
    value: Buffer.alloc(0),
    expiry: { endMs: hours * hour * 1000, ttlSeconds: null, isLeased: false },
  }));
  await keys.run(Readable.from(entries), { keys: 2, valueMaxBytes: 0, hasExpiry: true }, false);
  assert.deepEqual([keys.counts.created, keys.counts.expired, await client.get('c/1')], [1, 1, null]);
  assert.equal((await client.leaseStatus((await client.get('c/3'))!.lease))?.ttlSeconds, hour);
});

test('an import that fails counts the transactions that were in flight, and starts no more', async () => {
  const keys = new KeyImport(client, {}, { dateMs: async () => 0 });
  // A quota refuses the first transaction.
  await client.quotas.set('halfway/0', { maxKeys: 0 });
  const entries = Array.from({ length: 5_000 }, (_, index) => ({
    key: Buffer.from(`halfway/${index}`),
    value: Buffer.alloc(0),
    expiry: null,
  }));
  const summary = { keys: entries.length, valueMaxBytes: 0, hasExpiry: false };
  await assert.rejects(keys.run(Readable.from(entries), summary, false), { code: 'quota-exceeded' });
  const { items } = await client.rangePage({ prefix: 'halfway/' }, { limit: entries.length });
  assert.equal(keys.written, items.length);
  assert.ok(items.length > 0 && items.length < entries.length - 1);
  assert.equal(keys.change?.revision, Math.min(...items.map(({ modRevision }) => modRevision)) - 1);
});

test('an import takes a pipe of any size, and writes nothing if its last line is wrong', async () => {
  const padding = `${' '.repeat(1024 ** 2)}\n`.repeat(65);
  const file = lineOf('pipe/first', {}) + padding + lineOf('pipe/last', {});
  assert.match((await quorate('import', `${file}{`)).stderr, /^quorate: line 68 is not JSON/);
  assert.equal(await client.count({ prefix: 'pipe/' }), 0);
  assert.equal((await quorate('import', file)).stdout, '2 keys created, 0 overwritten, 0 unchanged\n');
});

test('an import writes before it has read all entries', async () => {
  const keys = new KeyImport(client, {}, { dateMs: async () => 0 });
  async function* entries() {
    for (let index = 0; index < 2_000; index += 1) {
      assert.ok(index - keys.written < 1_000);
      yield { key: Buffer.from(`stream/${index}`), value: Buffer.alloc(0), expiry: null };
    }
  }
  await keys.run(entries(), { keys: 2_000, valueMaxBytes: 0, hasExpiry: false }, false);
  assert.equal(keys.written, 2_000);
});

test('an export that lacks a key prints the other keys, and fails', async (context) => {
  await client.put('busy/plain', '');
  await client.put('busy/session', '', { ttlSeconds: hour });
  // The reader gives up on the key with a TTL, as if that had got another lease after each reading.
  context.mock.method(ExpiryReader.prototype, 'read', async function (this: ExpiryReader<KeyValue>, [entry]) {
    this.counts.unsettled += 1;
    return [{ entry, expiry: null }];
  });
  const { code, stdout, stderr } = await quorate('export busy/');
  assert.deepEqual([code, stdout], [1, lineOf('busy/plain', {})]);
  assert.match(stderr, /the export lacks 1 key whose TTL changed too often/);
});
