import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configure } from '../member-configuration.ts';
import { capabilitiesOf } from './capabilities.ts';

function given(more) {
  const options = { dataDir: 'data', ...more };
  return Object.fromEntries(capabilitiesOf(options, configure(options)));
}

test('a capability counts as an option and in settings, under the name that the program has used', () => {
  assert.deepEqual(
    given({ replication: 'nilext', listenClientUrls: [], settings: { 'snapshot-count': 9 } }),
    {},
  );
  assert.deepEqual(
    given({ backupUrl: 'file:///backup', listenClientUrls: ['http://127.0.0.1:1'], engine: 'memory' }),
    {
      backup: 'backupUrl',
      listeners: 'listenClientUrls',
      engine: 'engine',
    },
  );
  for (const [capability, flag, value] of [
    ['backup', 'backup-url', 'file:///backup'],
    ['backup', 'backup-dir', '/backup'],
    ['listeners', 'listen-client-http-urls', 'http://127.0.0.1:1'],
    ['listeners', 'listen-metrics-urls', 'http://127.0.0.1:1'],
    ['listeners', 'memcached-url', 'memcached://127.0.0.1:1'],
    ['engine', 'engine', 'segments'],
    ['quota', 'quota-backend-bytes', '1GiB'],
  ])
    assert.deepEqual(given({ settings: { [flag]: value, 'auto-compaction-retention': '5m' } }), {
      [capability]: `settings['${flag}']`,
    });
});
