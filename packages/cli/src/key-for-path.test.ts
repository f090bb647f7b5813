import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runCommand } from './testing/run-command.ts';

const pem = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
const hex = '0123456789abcdef'.repeat(4);
const get = ['get', 'a', '--endpoints=127.0.0.1:1'];

test('a key in place of its path is refused without being quoted', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
  for (const [source, args, environment = {}] of [
    ['--key', [...get, '--key', pem]],
    ['--key', [...get, '--key', ...pem.split(/\s/)]],
    ['--key', ['--key', pem, ...get]],
    ['--password-file', [...get, '--user=root', '--password-file', hex]],
    ['--backup-key-file', ['backup', 'list', 'file:///missing', `--backup-key-file=${hex}`]],
    ['--backup-key-file', ['up', '--backup-url=file:///missing', `--backup-key-file=${hex}`]],
    ['--key-file', ['serve', '--key-file', pem]],
    ['QUORATE_KEY', get, { QUORATE_KEY: pem }],
    ['QUORATE_CLUSTER_SECRET_FILE', get, { QUORATE_CLUSTER_SECRET_FILE: hex }],
  ] as const) {
    const { code, stderr } = await runCommand(args, { directory: directory.path, environment });
    assert.equal(code, 2, stderr);
    assert.match(
      stderr,
      new RegExp(`^quorate: ${source} names no file\\W+Give the path of the file, not the key itself.\n$`),
    );
  }
});
