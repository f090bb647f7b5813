import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { closeSync, copyFileSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { promisify } from 'node:util';

const run = promisify(execFile);
const command = join(import.meta.dirname, '../../../bin/quorate.js');

test('in a checkout, the command runs the sources with the pinned Node.js, and returns their exit code', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-node-'));
  try {
    const other = join(directory, 'node');
    copyFileSync(process.execPath, other);
    for (const node of [process.execPath, other]) {
      const { stdout, stderr } = await run(node, [command, '--version']);
      assert.match(stdout, /^\d+\.\d+\.\d+\n$/);
      assert.equal(stderr, '');
      await assert.rejects(run(node, [command, 'frobnicate']), { code: 2 });
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('serve accepts the flags of etcd, and prints its version in the format of etcd', async () => {
  const { stdout } = await run(process.execPath, [command, 'serve', '--version']);
  assert.match(stdout, /^etcd Version: 3\.\d+\.\d+\nQuorate Version: \d/);
  const flags = [
    '-name',
    'n1',
    '--pre-vote',
    '-initial-cluster=n2=http://127.0.0.1:1',
    '--enable-grpc-gateway=false',
  ];
  await assert.rejects(run(process.execPath, [command, 'serve', ...flags]), (error: { stderr: string }) => {
    assert.equal(
      error.stderr,
      'quorate: --enable-grpc-gateway: is not supported: the gateway is always there; it can only be true\n',
    );
    return true;
  });
});

test('a failure to write the output prints one line and sets the exit code', {
  skip: process.platform !== 'linux',
}, () => {
  const full = openSync('/dev/full', 'w');
  try {
    const { status, stderr } = spawnSync(process.execPath, [command, '--version'], {
      stdio: ['ignore', full, 'pipe'],
    });
    assert.equal(status, 1);
    assert.match(stderr.toString(), /^quorate: cannot write to standard output: ENOSPC.*\n$/);
    const silent = spawnSync(process.execPath, [command, 'frobnicate'], {
      stdio: ['ignore', 'ignore', full],
    });
    assert.equal(silent.status, 2, 'the exit code tells it, if nothing else can');
  } finally {
    closeSync(full);
  }
});
