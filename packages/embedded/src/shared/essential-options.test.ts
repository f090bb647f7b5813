import assert from 'node:assert/strict';
import { mkdtempSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { configure } from '../member-configuration.ts';
import { essentialOptionsOf, findLosses } from './essential-options.ts';

const sent = (options) => JSON.stringify(essentialOptionsOf(configure({ dataDir: 'data', ...options })));
const losses = (host, newcomer) => findLosses(JSON.parse(sent(newcomer)), JSON.parse(sent(host)));
const [first, second] = ['http://127.0.0.1:1', 'http://127.0.0.1:2'];

test('a handover may add and drop tuning, and options that repeat a default', () => {
  const tuned = {
    engine: 'memory',
    replication: 'pipelined',
    electionTimeoutMs: 2_000,
    heartbeatIntervalMs: 200,
    listenClientUrls: [],
    settings: { 'log-level': 'warn', 'snapshot-count': 9, 'corruption-check-interval': '5s' },
  };
  assert.deepEqual([losses(tuned, {}), losses({}, tuned)], [[], []]);
});

test('a handover may add listeners, but must keep each address of the host', () => {
  const [host, changed] = [{ listenClientUrls: [first] }, ['change listenClientUrls']];
  assert.deepEqual(losses(host, { listenClientUrls: [second, new URL(first)] }), []);
  assert.deepEqual(losses(host, { listenClientUrls: [second] }), changed);
  assert.deepEqual(losses({ listenClientUrls: [first, second] }, host), changed);
  assert.deepEqual(losses(host, { settings: { 'listen-metrics-urls': first } }), changed);
  assert.deepEqual(losses(host, { ...host, settings: { 'advertise-client-urls': second } }), [
    "change settings['advertise-client-urls']",
  ]);
  const metrics = { settings: { 'listen-metrics-urls': 'http://127.0.0.1:0' } };
  assert.deepEqual(losses(metrics, metrics), []);
  const anyPort = { listenClientUrls: ['http://127.0.0.1:0'] };
  assert.deepEqual(losses({}, anyPort), []);
  assert.deepEqual(losses(anyPort, anyPort), [
    'change the port that the system has chosen for listenClientUrls',
  ]);
});

test('a handover may raise a limit, and must keep other values, also where the host has the default', () => {
  for (const [flag, hosts, kept, changed] of [
    ['max-request-bytes', '4MiB', [4 * 2 ** 20, '8MiB'], ['2MiB', undefined]],
    ['max-request-bytes', undefined, ['2MiB'], ['64KiB']],
    ['max-txn-ops', 500, ['500', 501], [499, undefined]],
    ['quota-backend-bytes', '4GiB', ['4096MiB', '5GiB'], ['3GiB', undefined]],
    ['quota-backend-bytes', undefined, [0, '5GiB'], ['8MiB']],
    ['watch-progress-notify-interval', '1s', ['1000ms'], ['1m', undefined]],
    ['cluster-version-delay', '48h', ['48h'], ['1m', undefined]],
    ['auto-compaction-retention', '1h', ['60m'], ['5m', undefined]],
    ['auto-compaction-retention', undefined, [undefined], ['1s']],
    ['auto-compaction-retention', 0, ['0'], [undefined]],
    ['host-whitelist', undefined, ['*,db.example'], ['db.example']],
    ['force-new-cluster', undefined, [false], [true]],
    ['force-new-cluster', true, [true, undefined], []],
  ] as const) {
    const to = (value) => losses({ settings: { [flag]: hosts } }, { settings: { [flag]: value } });
    for (const value of kept) assert.deepEqual(to(value), [], `${flag}: ${value}`);
    for (const value of changed)
      assert.deepEqual(
        to(value).map((loss) => loss.split(' ')[1]),
        [`settings['${flag}']`],
        `${flag}: ${value}`,
      );
  }
  const small = { memoryBudgetBytes: 2 ** 26 };
  assert.deepEqual(losses(small, {}), []);
  assert.deepEqual(losses({}, small), ['lower memoryBudgetBytes from 1073741824 to 67108864']);
});

test('a handover may bring TLS with the first listener, but may not change that of a listener', () => {
  const settings = { 'cert-file': '/private/cert', 'key-file': '/private/key' };
  const host = { listenClientUrls: ['https://127.0.0.1:1'], settings };
  const mutual = { ...host, settings: { ...settings, 'client-cert-auth': true, 'trusted-ca-file': 'ca' } };
  assert.deepEqual([losses({}, mutual), losses(host, host)], [[], []]);
  assert.deepEqual(losses(host, mutual), ['change TLS for clients']);
  assert.doesNotMatch(sent(host), /private/);
});

test("a handover must keep the cluster secret, which is not in the host's state", () => {
  const plain = { members: { a: '127.0.0.1:1' } };
  const [one, other] = ['a', 'b'].map((digit) => ({
    ...plain,
    clusterSecret: `quorate-secret-1-${digit.repeat(16)}`,
  }));
  assert.deepEqual(losses(one, { ...plain, clusterSecret: Buffer.from(one.clusterSecret) }), []);
  assert.deepEqual(losses(one, other), ['change clusterSecret']);
  assert.ok(losses(plain, one).includes('change clusterSecret'));
  assert.doesNotMatch(sent(one), /aaaa|97,97/);
});

test('a handover compares absolute paths', () => {
  const withPaths = (path) => ({
    listenClientUrls: [`unixs://${path('client.sock')}`],
    settings: {
      'cert-file': path('cert'),
      'key-file': path('key'),
      'trusted-ca-file': path('ca'),
      'client-crl-file': path('crl'),
      'audit-log': path('audit'),
      'auth-token': `jwt,sign-method=RS256,pub-key=${path('public')},priv-key=${path('private')}`,
    },
  });
  const relative = withPaths((path) => path);
  const [same, other] = [resolve, (path) => `other/${path}`].map(withPaths);
  assert.deepEqual(losses(relative, same), []);
  assert.deepEqual(losses(relative, other), [
    "change settings['auth-token']",
    "change settings['audit-log']",
    'change listenClientUrls',
    'change TLS for clients',
  ]);
});

test("a secret's content is the same in every working directory, and a deleted directory is no error", (context) => {
  const options = {
    dataDir: resolve('data'),
    members: { a: '127.0.0.1:1' },
    clusterSecret: Buffer.alloc(64),
  };
  const [before, original] = [sent(options), process.cwd()];
  const directory = mkdtempSync(join(tmpdir(), 'quorate-'));
  context.after(() => process.chdir(original));
  process.chdir(tmpdir());
  assert.equal(sent(options), before);
  // Windows cannot delete a working directory.
  if (process.platform !== 'win32') process.chdir(directory);
  rmdirSync(directory);
  assert.deepEqual(losses(options, { ...options, settings: { 'audit-log': 'audit' } }), []);
});

test('a handover may not shut out the anonymous callers of a listener', () => {
  const closed = { listenClientUrls: ['https://10.0.0.1:1'], settings: { 'auto-tls': true } };
  const open = { ...closed, settings: { ...closed.settings, 'allow-anonymous': true } };
  assert.deepEqual(losses(open, closed), ["change settings['allow-anonymous']"]);
  assert.deepEqual([losses(open, open), losses(closed, open)], [[], []]);
});
