import assert from 'node:assert/strict';
import { test } from 'node:test';
import { continuousBackupOptions } from './continuous-backup.ts';
import { environmentVariableOf } from './option.ts';
import { parseConfiguration } from './parse-configuration.ts';

function parse(...flags: string[]) {
  return parseConfiguration({ flags, environment: {}, readFile: () => assert.fail('there is no file') });
}

const url = '--backup-url=s3://bucket/prefix';
const hourMs = 3_600_000;

test('backup-url alone turns the continuous backup on, for seven days', () => {
  assert.equal(parse().configuration.continuousBackup, undefined);
  const { configuration, warnings } = parse(url);
  assert.partialDeepStrictEqual(configuration, {
    continuousBackup: { url: 's3://bucket/prefix', keyFile: null, retentionMs: 168 * hourMs },
    backupDir: null,
  });
  assert.deepEqual(warnings, []);
});

test('the retention takes days, and needs a unit', () => {
  for (const [text, hours] of Object.entries({
    '30d': 720,
    '1.5d': 36,
    '1d12h': 36,
    '1d+12h': 36,
    '90m': 1.5,
  })) {
    const { continuousBackup } = parse(url, `--backup-retention=${text}`).configuration;
    assert.equal(continuousBackup?.retentionMs, hours * hourMs, text);
  }
  for (const text of ['90', '0', '1d12', '59s', '-1d', '3651d', '1w', 'd']) {
    assert.throws(
      () => parse(url, `--backup-retention=${text}`),
      /write it with a unit, as 36h or 30d/,
      text,
    );
  }
});

test('keys in a URL are refused, and not repeated', () => {
  for (const flag of ['--backup-url=s3://id:hush@bucket', '--backup-s3-endpoint=https://id:hush@localhost']) {
    assert.throws(() => parse(flag), /^(?!.*hush).*backup-credentials-file/);
  }
});

test('options that protect less than they seem to give a warning', () => {
  const warningsOf = (...flags: string[]): string => parse('--data-dir=/srv/data', ...flags).warnings.join();
  assert.equal(warningsOf('--backup-key-file=key'), 'backup-key-file changes nothing without backup-url');
  assert.match(warningsOf('--backup-url=file:///b', '--backup-ca-file=ca'), /^backup-ca-file .* a folder$/);
  assert.equal(warningsOf('--backup-url=file:///srv/data-backup'), '');
});

test('options of one kind of backup are not taken for those of the other', () => {
  const cases: [string[], RegExp][] = [
    [[url, '--backup-interval=1m'], /^backup-interval changes nothing .* backup-upload-interval/],
    [['--backup-keep=3'], /^backup-keep changes nothing without backup-dir$/],
    [[url, '--backup-dir=/b', '--backup-key-file=/key'], /does not encrypt the snapshots/],
  ];
  for (const [flags, warning] of cases) assert.match(parse(...flags).warnings.join(), warning);
  assert.equal(
    parse(url, '--backup-upload-interval=1m').configuration.continuousBackup?.uploadIntervalMs,
    60_000,
  );
});

test('no empty option passes silently, wherever it is given', () => {
  for (const { name } of [...Object.values(continuousBackupOptions), { name: 'backup-dir' }]) {
    if (/key-file|retention/.test(name)) continue; // These are refused: see unsafe-backup.test.ts.
    const places = [
      { flags: [`--${name}=`] },
      { environment: { [environmentVariableOf({ name })]: '' } },
      ...['', ' ""', ' ~'].map((value) => ({ line: `${name}:${value}` })),
    ].map((place) => ({ flags: [], environment: {}, line: '', ...place }));
    for (const { flags, environment, line } of places) {
      const readFile = (): Buffer => Buffer.from(`backup-url: s3://bucket\n${line}`);
      const read = () => parseConfiguration({ flags: ['--config-file=f', ...flags], environment, readFile });
      assert.match(read().warnings.join(), /is empty, so/, name);
    }
  }
});

test('an empty option whose default may do harm names the harm', () => {
  const { warnings } = parse(url, '--backup-s3-endpoint=');
  assert.match(warnings.join(), /go to Amazon/);
});
