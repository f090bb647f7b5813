import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfiguration } from './parse-configuration.ts';

function warningsOf(environment: Readonly<Record<string, string>>): readonly string[] {
  return parseConfiguration({ flags: [], environment, readFile: () => assert.fail() }).warnings;
}

test('a variable is refused if the configuration file would refuse it as a key', () => {
  for (const [variable, meant] of Object.entries({
    QUORATE_DATADIR: 'QUORATE_DATA_DIR',
    QUORATE_BACKUP_URI: 'QUORATE_BACKUP_URL',
    QUORATE_CONFIGFILE: 'QUORATE_CONFIG_FILE',
    QUORATE_TRUSTED_CA_FLIE: 'QUORATE_TRUSTED_CA_FILE',
    QUORATE_BAKUP_KEY_FILE: 'QUORATE_BACKUP_KEY_FILE',
    QUORATE_BACKUP_KEY: 'QUORATE_BACKUP_KEY_FILE',
    QUORATE_BACKUP_KEY_PATH: 'QUORATE_BACKUP_KEY_FILE',
    QUORATE_BACKUP_ENCRYPTION_KEY_FILE: 'QUORATE_BACKUP_KEY_FILE',
  })) {
    const message = `${variable} is no option; did you mean ${meant}?`;
    assert.throws(() => warningsOf({ [variable]: 'hush' }), { name: 'ConfigurationError', message });
  }
  for (const variable of [
    'QUORATE_DATA_DIRECTORY',
    'QUORATE_BACKUP_BUCKET',
    'QUORATE_CONFIG',
    'QUORATE_TLS',
    'QUORATE_BACKUP_S3_ACCESS_KEY',
  ]) {
    const message = `${variable} is no option; see quorate serve --help for those that exist`;
    assert.throws(() => warningsOf({ [variable]: 'hush' }), { name: 'ConfigurationError', message });
  }
});

test('a misspelt variable only causes a warning if its option is harmless, or its value is empty', () => {
  assert.deepEqual(warningsOf({ QUORATE_LOGLEVEL: 'debug', QUORATE_DATADIR: '' }), [
    'QUORATE_LOGLEVEL is no option; did you mean QUORATE_LOG_LEVEL?',
    'QUORATE_DATADIR is no option; did you mean QUORATE_DATA_DIR?',
  ]);
});

test("the variables of Kubernetes' services, of client commands and of tests pass silently", () => {
  const suffixes = ['SERVICE_HOST', 'SERVICE_PORT', 'SERVICE_PORT_TLS', 'PORT', 'PORT_2379_TCP_ADDR'];
  const names = [
    ...['', 'CLUSTER_', 'DATA_'].flatMap((service) => suffixes.map((suffix) => service + suffix)),
    ...['ENDPOINTS', 'CACERT', 'CERT', 'KEY', 'USER', 'PASSWORD', 'NO_NODE_DOWNLOAD', 'HISTORY'],
    ...['LOCK_KEY', 'LOCK_REVISION', 'WATCH_KEY', 'WATCH_VALUE', 'COMMAND_MARKS', 'LAUNCHER_FD'],
    ...['TEST_SECURE', 'KEEP_TEST_DATA', 'PROPERTY_SEED', 'MUTATION'],
  ];
  assert.deepEqual(warningsOf(Object.fromEntries(names.map((name) => [`QUORATE_${name}`, 'x']))), []);
});
