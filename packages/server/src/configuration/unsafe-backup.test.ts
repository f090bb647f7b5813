import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { type ConfigurationSources, parseConfiguration } from './parse-configuration.ts';

type Sources = Partial<ConfigurationSources>;

function parse(flags: readonly string[], sources: Sources = {}) {
  return parseConfiguration({ flags, environment: {}, readFile: () => assert.fail(), ...sources })
    .configuration;
}

function assertRefused(flags: readonly string[], message: RegExp, sources: Sources = {}): void {
  assert.throws(() => parse(flags, sources), { name: 'ConfigurationError', message }, flags.join(' '));
}

const url = '--backup-url=s3://bucket/prefix';
const backups = [url, '--backup-dir=/snapshots'];

test('a key file without a value is refused wherever it is given, but only if there is a backup', () => {
  const places: readonly (readonly [readonly string[], Sources])[] = [
    [['--backup-key-file='], {}],
    [[], { environment: { QUORATE_BACKUP_KEY_FILE: '' } }],
    ...['', ' ""', ' ~'].map(
      (value) => [['--config-file=f'], { readFile: () => Buffer.from(`backup-key-file:${value}`) }] as const,
    ),
  ];
  for (const [flags, sources] of places) {
    for (const backup of backups)
      assertRefused(
        [backup, ...flags],
        /: has no value, so the backup would not be encrypted; give/,
        sources,
      );
    assert.equal(parse(flags, sources).continuousBackup, undefined);
    assert.equal(parse([url, ...flags], { ...sources, isForRestore: true }).continuousBackup?.keyFile, null);
  }
});

test("the key's variable with another prefix is refused, unless there is a key or no backup", () => {
  for (const variable of ['QUORAT_BACKUP_KEY_FILE', 'ETCD_BACKUP_KEY_FILE', 'quorate_backup_key_file']) {
    const environment = { [variable]: 'hush' };
    for (const backup of backups)
      assertRefused([backup], /^(?!.*hush).*is no option.* as QUORATE_BACKUP_KEY_FILE/, { environment });
    assert.equal(parse([], { environment }).continuousBackup, undefined);
    assert.equal(parse([url, '--backup-key-file=/key'], { environment }).continuousBackup?.keyFile, '/key');
  }
});

test("Kubernetes' variables for services, and those of other programs, are no near misses", () => {
  const suffixes = ['SERVICE_HOST', 'SERVICE_PORT', 'SERVICE_PORT_KEY', 'PORT', 'PORT_80_TCP_ADDR'];
  const services = ['QUORATE', 'QUORATE_BACKUP', 'QUORATE_BACKUP_KEY', 'QUORATE_BACKUP_KEY_FILE'];
  const variables = [
    ...services.flatMap((service) => suffixes.map((suffix) => `${service}_${suffix}`)),
    ...['BACKUP_KEY_FILE', 'QUORATE_BACKUP_CA_FILE'],
  ];
  const environment = Object.fromEntries(variables.map((variable) => [variable, 'x']));
  assert.equal(parse([url], { environment }).continuousBackup?.keyFile, null);
});

test('a limit without a value is refused, because its default would delete older backups', () => {
  assertRefused(
    [url, '--backup-retention='],
    /^--backup-retention: has no value, so backups older than 7 days/,
  );
  const sources = { readFile: () => Buffer.from('backup-keep:') };
  assertRefused(
    ['--backup-dir=/snapshots', '--config-file=f'],
    /all but 24 snapshots would be deleted/,
    sources,
  );
  assert.equal(parse(['--backup-retention=', '--config-file=f'], sources).backupKeep, 24);
});

test('a key with only backup-dir is refused, because it would encrypt nothing', () => {
  const flags = ['--backup-dir=/snapshots', '--backup-key-file=/key'];
  assertRefused(flags, /^backup-key-file encrypts only backup-url/);
  assertRefused([...flags, '--backup-url='], /^backup-key-file encrypts only backup-url/);
  assert.equal(parse([...flags, url]).continuousBackup?.keyFile, '/key');
});

test('a key inside its backup or the data directory, and a URL as backup-dir, are refused', () => {
  const folder = `--backup-url=${pathToFileURL('/backup').href}`;
  assertRefused([folder, '--backup-key-file=/backup/key'], /whoever has the backup could read it/);
  assertRefused(
    [url, '--data-dir=/data', '--backup-key-file=/data/key'],
    /^backup-key-file is inside data-dir/,
  );
  assertRefused(['--backup-dir=s3://bucket'], /^backup-dir takes a local path; give a URL as backup-url$/);
});

test('a backup inside the data directory is refused, by whichever path', (context) => {
  const root = mkdtempSync(join(tmpdir(), 'quorate-'));
  context.after(() => rmSync(root, { recursive: true }));
  const at = (path: string): string => join(root, path);
  for (const folder of ['data', 'disk']) mkdirSync(at(folder));
  for (const [link, target] of Object.entries({ link: 'data', early: 'new/backup', 'data/out': 'disk' }))
    symlinkSync(at(target), at(link), 'junction');
  const flagsOf = (dataDir: string, backup: string) =>
    [`--backup-dir=${backup}`, `--backup-url=${pathToFileURL(backup).href}`].map((flag) => [
      `--data-dir=${dataDir}`,
      flag,
    ]);
  const inside = [
    flagsOf(at('data'), at('data')),
    flagsOf(at('data'), at('data/..backup')),
    flagsOf(relative('.', at('data')), at('data/a/b')),
    flagsOf(at('data'), relative('.', at('data/backup'))),
    flagsOf(at('data'), at('link/backup')),
    flagsOf(at('link'), at('data/backup')),
    flagsOf(at('new'), at('early')),
  ];
  for (const flags of inside.flat())
    assertRefused(flags, /is inside data-dir, and would be lost with it; move/);
  for (const backup of ['data-backup', 'data/out/backup', '.']) {
    for (const flags of flagsOf(at('data'), at(backup))) assert.equal(parse(flags).dataDir, at('data'));
  }
});
