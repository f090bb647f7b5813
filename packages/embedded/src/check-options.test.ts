import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { checkOptions, optionKeys } from './check-options.ts';
import { configure } from './member-configuration.ts';
import type { OpenMemberOptions } from './member-options.ts';

const dataDir = 'data';
const members = { a: '127.0.0.1:7001', b: '127.0.0.1:7002' };

function configured(options: unknown, surplus?: unknown): ReturnType<typeof configure> {
  return configure(checkOptions('openMember', options as OpenMemberOptions, surplus));
}

function assertRefused(cases: readonly (readonly [unknown, RegExp])[]): void {
  for (const [options, message] of cases) {
    assert.throws(() => configured(options), { name: 'ConfigurationError', message }, String(message));
  }
}

/** Calls `work` twice, and returns the warnings. */
async function warningsOf(work: () => unknown): Promise<readonly string[]> {
  const messages: string[] = [];
  const record = ({ message }: Error): void => void messages.push(message);
  process.on('warning', record);
  work();
  work();
  await once(process, 'warning');
  process.off('warning', record);
  return messages;
}

test('near misses, spellings of others and flags are refused', () => {
  assertRefused([
    [{ dataDir, peers: members }, /has no option peers: did you mean members\?/],
    [{ dataDir, initialCluster: 'a=http://a:1' }, /did you mean members\?/],
    [{ dataDir, 'initial-cluster': 'a=http://a:1' }, /did you mean members\?/],
    [{ dataDir, member: members }, /did you mean members\?/],
    [{ 'data-dir': dataDir }, /did you mean dataDir\?/],
    [{ path: dataDir }, /did you mean dataDir\?/],
    [{ dataDir, join: true }, /did you mean joins\?/],
    [{ dataDir, initialClusterState: 'existing' }, /did you mean joins\?/],
    [{ dataDir, electionTimeout: 500 }, /did you mean electionTimeoutMs\?/],
    [{ dataDir, listenClientUrl: 'http://a:1' }, /did you mean listenClientUrls\?/],
    [{ dataDir, snapshotCount: 5 }, /Did you mean settings: \{ 'snapshot-count'/],
    [{ dataDir, 'peer-cert-file': 'a.crt' }, /Did you mean settings: \{ 'peer-cert-file'/],
    [{ dataDir, endpoints: ['a:1'] }, /new QuorateClient/],
    [
      { dataDir, settings: { snapshotCount: 5 } },
      /^settings has no 'snapshotCount'; did you mean settings\['snapshot-count'\]/,
    ],
  ]);
  assert.throws(() => configured({ dataDir }, () => undefined), /would never call the function/);
});

test('values of the wrong type are refused', () => {
  assertRefused([
    [undefined, /needs options such as \{ dataDir: '.\/data' \}, got nothing/],
    ['./data', /needs options such as .* got a string/],
    [{}, /^dataDir: name the directory/],
    [{ dataDir: 5 }, /^dataDir: must be the path of a directory; got a number/],
    [{ dataDir, members: Object.values(members) }, /^members: must have the address of each .* got an Array/],
    [{ dataDir, members: new Map(Object.entries(members)) }, /got a Map/],
    [{ dataDir, members: { a: 7001 } }, /^members: the address of a must be host:port/],
    [{ dataDir, members: { a: 'http://127.0.0.1:7001' } }, /without a scheme/],
    [{ dataDir, listenClientUrls: 'http://127.0.0.1:0' }, /^listenClientUrls: must be an array/],
    [{ dataDir, joins: 'true' }, /^joins: must be true or false/],
    [{ dataDir, logger: true }, /^logger: must be console/],
    [{ dataDir, user: 'root:secret' }, /^user: must be \{ name, password \}; got a string$/],
    [{ dataDir, signal: new AbortController() }, /^signal: must be an AbortSignal/],
    [{ dataDir, settings: ['--engine=memory'] }, /^settings: must be an object/],
    [{ dataDir, settings: { 'backup-dir': {} } }, /^settings\['backup-dir'\]: must be a string/],
  ]);
});

test("the server's problems are in the words of the options", () => {
  assertRefused([
    [{ dataDir, members }, /^name: say which of the members this one is: a, b$/],
    [{ dataDir, members, name: 'c' }, /^name: c is not in members/],
    [{ dataDir, engine: 'rocks' }, /^engine: "rocks" is none of/],
    [
      { dataDir, heartbeatIntervalMs: 500 },
      /^electionTimeoutMs \(1000 ms\) must be at least 5 times heartbeatIntervalMs/,
    ],
    [{ dataDir, settings: { 'heartbeat-interval': 1 } }, /^settings\['heartbeat-interval'\]: /],
  ]);
});

test('an address that other hosts can reach needs TLS or allow-plaintext, also if the secret is undefined', () => {
  const remote = { dataDir, members: { a: 'host-a:7001' } };
  const remedies =
    /^members has .*; state clusterSecret .*, or set \{ settings: \{ 'allow-plaintext': true \} \}/;
  assertRefused([
    [remote, remedies],
    [{ ...remote, clusterSecret: undefined }, remedies],
    [{ ...remote, shared: true, settings: { 'allow-plaintext': undefined } }, remedies],
    [{ dataDir, listenClientUrls: ['http://10.0.0.1:2379'] }, /^listenClientUrls has .*; use https:/],
    [{ dataDir, settings: { 'memcached-url': 'memcached://0.0.0.0:11211' } }, /use memcacheds:/],
  ]);
  for (const allowed of [{ settings: { 'allow-plaintext': true } }, { shared: true, mayHost: false }])
    assert.deepEqual(configured({ ...remote, ...allowed }).plaintextUrls, ['http://host-a:7001']);
  assert.deepEqual(configured({ dataDir, name: 'a', members, clusterSecret: undefined }).plaintextUrls, []);
});

test('a backup is refused if its key or its limit has no value, or if it is inside dataDir', () => {
  const backupUrl = 's3://bucket/prefix';
  for (const key of [undefined, null, '']) {
    const settings = { 'backup-key-file': key };
    assertRefused([
      [{ dataDir, backupUrl, settings }, /^settings\['backup-key-file'\]: has no value/],
      [{ dataDir, settings: { ...settings, 'backup-dir': 'snapshots' } }, /has no value/],
    ]);
  }
  assertRefused([
    [
      { dataDir, settings: { 'backup-dir': 'snapshots', 'backup-key-file': 'key' } },
      /encrypts only backupUrl/,
    ],
    [{ dataDir, backupUrl: pathToFileURL('data/backup') }, /^backupUrl is inside dataDir/],
    [
      { dataDir, backupUrl, settings: { 'backup-retention': undefined } },
      /older than 7 days would be deleted/,
    ],
    [
      { dataDir, settings: { 'backup-dir': 'snapshots', 'backup-keep': undefined } },
      /^settings\['backup-keep'\]: /,
    ],
  ]);
});

test('what is null or undefined is not given, and numbers may be text', async () => {
  const settings = { 'peer-cert-file': undefined, 'backup-dir': null };
  const options = { dataDir, name: 'a', members, logger: null, electionTimeoutMs: '2000', settings };
  assert.deepEqual(await warningsOf(() => configured(options)), [
    "openMember: settings['backup-dir'] has no value, so its default applies",
  ]);
  const { listenPeerUrls, backupDir, electionTimeout } = configured(options);
  assert.deepEqual([listenPeerUrls, backupDir, electionTimeout], [['http://127.0.0.1:7001'], null, 2_000]);
});

test('a member without a name listens at the address of default', () => {
  const { listenPeerUrls } = configured({ dataDir, members: { default: members.a, b: members.b } });
  assert.deepEqual(listenPeerUrls, ['http://127.0.0.1:7001']);
});

test('an unknown option, and a setting without effect, are refused', () => {
  assertRefused([
    [{ dataDir, colour: 'blue' }, /^openMember has no option colour/],
    [{ dataDir, readOnly: false }, /^openMember has no option readOnly/],
    [{ dataDir, share: true }, /did you mean shared\?/],
    [{ dataDir, user: { name: 'a', password: 'b', role: 'reader' } }, /^user: .* no option user.role/],
    [
      { dataDir, engine: 'memory', settings: { engine: 'sqlite' } },
      /^engine and settings\['engine'\] differ/,
    ],
    [{ dataDir, settings: { 'enable-pprof': true } }, /^settings\['enable-pprof'\] changes nothing/],
    [{ dataDir, settings: { 'log-format': 'json' } }, /logger decides the format/],
    [{ dataDir, settings: { 'listen-peer-urls': 'http://127.0.0.1:7001' } }, /without members/],
    [
      { dataDir, electionTimeoutMinMs: 400, settings: { reads: 'lease' } },
      /^electionTimeoutMinMs changes nothing/,
    ],
  ]);
  const twice = {
    dataDir,
    colour: undefined,
    electionTimeoutMs: 2_000,
    settings: { 'election-timeout': '2000' },
  };
  assert.equal(configured(twice).electionTimeout, 2_000);
});

test('a backup is refused if its key is named only where an embedded member does not read it', (t) => {
  const backupUrl = 's3://bucket/prefix';
  assertRefused([[{ dataDir, backupUrl, backupKeyFile: undefined }, /^backupKeyFile: is not read/]]);
  t.after(() => delete process.env.QUORATE_BACKUP_KEY_FILE);
  process.env.QUORATE_BACKUP_KEY_FILE = 'key';
  assertRefused([[{ dataDir, backupUrl }, /^QUORATE_BACKUP_KEY_FILE: is not read/]]);
  const settings = { 'backup-key-file': process.env.QUORATE_BACKUP_KEY_FILE };
  assert.match(configured({ dataDir, backupUrl, settings }).continuousBackup.keyFile, /key$/);
  assert.equal(configured({ dataDir }).continuousBackup, undefined);
});

test('a key without a backup is no error', () => {
  for (const key of ['key', undefined])
    assert.equal(configured({ dataDir, settings: { 'backup-key-file': key } }).continuousBackup, undefined);
});

test('an embedded member waits the full election timeout, unless it opts in', () => {
  assert.equal(configured({ dataDir }).electionTimeoutMin, undefined);
  assert.equal(configured({ dataDir, electionTimeoutMinMs: 500 }).electionTimeoutMin, 500);
  assert.equal(
    configured({ dataDir, settings: { 'election-timeout-min': '600ms' } }).electionTimeoutMin,
    600,
  );
  assert.equal(configured({ dataDir, leaderPriority: -1 }).leaderPriority, -1);
  assertRefused([
    [{ dataDir, electionTimeoutMinMs: 2_000 }, /^electionTimeoutMinMs .* at most electionTimeoutMs/],
  ]);
});

test('the reference has a row for each option, and for no other', () => {
  const page = readFileSync(join(import.meta.dirname, '../../../docs/reference/open-member.md'), 'utf8');
  const table = /^## Options$([^]*?)^## /m.exec(page)?.[1] ?? '';
  const documented = Array.from(table.matchAll(/^\| `(\w+)` \|/gm), ([, name]) => name);
  assert.deepEqual(new Set(documented), new Set(optionKeys));
});
