import assert from 'node:assert/strict';
import { createHash, generateKeyPairSync } from 'node:crypto';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { environmentVariableOf, type Option } from './option.ts';
import { configFileOption, options } from './options.ts';
import { type ConfigurationSources, parseConfiguration } from './parse-configuration.ts';

const pem = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
const bytes = createHash('sha256').update('random').digest();
const keys = [
  ...[pem, pem.replaceAll('\n', '\\n'), Buffer.from(pem).toString('base64')],
  ...[`${bytes.toString('hex')}\n`, bytes.toString('base64'), bytes.toString('base64url')],
  `quorate-secret-1-${bytes.toString('hex')}`,
  '[default]\naws_secret_access_key = hush',
  ...['aws_secret_access_key=hush', '{"secretAccessKey":"hush"}', `AKIA${'A'.repeat(16)}:hush`],
];
const everyOption = [...Object.values<Option<unknown>>(options), configFileOption];

function parse(sources: Partial<ConfigurationSources>) {
  return parseConfiguration({ flags: [], environment: {}, readFile: () => assert.fail(), ...sources })
    .configuration;
}

/** `message` must be all that the error says after the source, so that it quotes nothing. */
function assertRefused(name: string, value: string, message: string): void {
  const variable = environmentVariableOf({ name });
  const readFile = () => Buffer.from(JSON.stringify({ [name]: value }));
  const ways: Record<string, Partial<ConfigurationSources>> = {
    [`--${name}`]: { flags: [`--${name}`, value] },
    [variable]: { environment: { [variable]: value } },
    ...(name !== 'config-file' && { [`f, line 1, ${name}`]: { flags: ['--config-file=f'], readFile } }),
  };
  for (const [source, sources] of Object.entries(ways))
    assert.throws(() => parse(sources), { name: 'ConfigurationError', message: `${source}: ${message}` });
}

test('a key in place of its path is refused without being quoted', () => {
  const message = 'names no file, and looks like the key or the secret itself; give the path of its file';
  for (const key of keys) {
    for (const { name, type } of everyOption)
      if (type.placeholder === 'FILE' && name !== 'audit-log') assertRefused(name, key, message);
    assertRefused('auth-token', `jwt,sign-method=HS256,priv-key=${key}`, message);
    assertRefused('auth-token', key, message);
  }
});

test('a new audit log may have a path that is also base64', () => {
  const path = '/Volumes/Data/Library/Logs/Quorate/Audit';
  assert.equal(parse({ flags: ['--audit-log', path] }).auditLog, path);
});

test('the words of an unquoted key are not quoted either', () => {
  const flags = ['--key-file', ...pem.split(/\s/)];
  assert.throws(() => parse({ flags }), { message: /^--key-file: names no file[^\n]*$/ });
});

test('ordinary paths pass, and so does an existing file that is named like a key', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'quorate-'));
  const named = join(directory.path, 'LOOKS-LIKE-A-KEY\n');
  const paths = ['/var/run/secrets/quorate/backup/encryption/key', String.raw`C:\new\backup.key`];
  if (process.platform !== 'win32') {
    writeFileSync(named, '');
    paths.push(named);
  }
  for (const path of paths) {
    const flags = ['--backup-url=s3://bucket/prefix', `--backup-key-file=${path}`];
    assert.equal(parse({ flags }).continuousBackup?.keyFile, path);
  }
});

test('a password in a URL is refused without being quoted', () => {
  const message = 'has a user, a password or a query in a URL; leave them out';
  const names = everyOption.filter(({ type }) => type.placeholder === 'URLS').map(({ name }) => name);
  assert(names.includes('listen-client-urls'));
  for (const url of [
    'http://root:hush@a:1',
    'http://root:hu,s/h=@a:1',
    'root:hush@a:1',
    'http://a:1/?password=hush',
  ]) {
    for (const name of [...names, 'cors']) assertRefused(name, `http://b:1, ${url}`, message);
    assertRefused('initial-cluster', `n1=${url}`, message);
  }
});

test('the path of a socket may contain @', () => {
  for (const urls of ['unix:///run/quorate@1.sock', 'http://127.0.0.1:1,unix:///run/quorate@1.sock'])
    assert.equal(parse({ flags: [`--listen-client-urls=${urls}`] }).listenClientUrls.join(), urls);
});
