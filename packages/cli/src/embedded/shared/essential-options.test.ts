import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configure } from '../member-configuration.ts';
import { essentialOptionsOf, findLostOptions } from './essential-options.ts';

function essential(more) {
  const options = { dataDir: 'data', ...more };
  return JSON.parse(JSON.stringify(essentialOptionsOf(options, configure(options))));
}

const lost = (host, newcomer) => findLostOptions(essential(newcomer), essential(host));
const [first, second] = ['http://127.0.0.1:1', 'http://127.0.0.1:2'];

test('a handover may drop names and tuning', () => {
  const tuned = {
    name: 'a',
    engine: 'memory',
    electionTimeoutMs: 2_000,
    heartbeatIntervalMs: 200,
    memoryBudgetBytes: 2 ** 27,
    listenClientUrls: [],
    settings: {
      'log-level': 'warn',
      'snapshot-count': 9,
      'corruption-check-interval': '5s',
      cors: undefined,
    },
  };
  assert.deepEqual(lost(tuned, {}), []);
});

test('a handover may add listeners, but must keep each address of the host', () => {
  const host = { listenClientUrls: [first] };
  assert.deepEqual(lost({}, host), []);
  assert.deepEqual(lost(host, { listenClientUrls: [second, first] }), []);
  assert.deepEqual(lost(host, { listenClientUrls: [second] }), ['listenClientUrls']);
  assert.deepEqual(lost({ listenClientUrls: [first, second] }, host), ['listenClientUrls']);
  assert.deepEqual(lost(host, { settings: { 'listen-metrics-urls': first } }), ['listenClientUrls']);
});

test('a handover must keep the value of a setting, and may raise a limit', () => {
  for (const [flag, hosts, kept, changed] of [
    ['max-request-bytes', '4MiB', [4 * 2 ** 20, '8MiB'], ['2MiB', undefined]],
    ['max-request-bytes', undefined, ['2MiB'], ['64KiB']],
    ['max-txn-ops', 500, ['500', 501], [499, undefined]],
    ['max-txn-ops', undefined, [128], [127]],
    ['quota-backend-bytes', '4GiB', ['4096MiB', '5GiB'], ['3GiB', undefined]],
    ['watch-progress-notify-interval', '1s', ['1s'], ['1m', undefined]],
    ['cluster-version-delay', '48h', ['48h'], ['1m', undefined]],
    ['auto-compaction-retention', '48h', ['48h'], ['5m', undefined]],
  ]) {
    const lostTo = (value) => lost({ settings: { [flag]: hosts } }, { settings: { [flag]: value } });
    for (const value of kept) assert.deepEqual(lostTo(value), [], `${flag}: ${value}`);
    for (const value of changed)
      assert.deepEqual(lostTo(value), [`settings['${flag}']`], `${flag}: ${value}`);
  }
  assert.deepEqual(lost({}, { settings: { 'quota-backend-bytes': '1GiB' } }), []);
  assert.deepEqual(lost({ replication: 'nilext' }, { settings: { replication: 'nilext' } }), []);
});

test("the host's state has no path, and nothing that depends on the cluster secret", () => {
  const plain = configure({ dataDir: 'data' });
  const [one, other] = ['one', 'other'].map((clusterSecret) =>
    essentialOptionsOf({ clusterSecret, settings: { 'audit-log': '/private/file' } }, plain),
  );
  assert.deepEqual(one, other);
  assert.doesNotMatch(JSON.stringify(one), /private/);
  assert.deepEqual(findLostOptions(essential({}), one), ['clusterSecret', "settings['audit-log']"]);
});
