import assert from 'node:assert/strict';
import { readdir, readFile, stat, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { runCommand } from '@quorate/cli/testing';
import { filesOf, unpack } from '../fixtures/fixture.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

describe('quorate backup', () => {
  let directory: TemporaryDirectory;
  const environment = { QUORATE_BACKUP_KEY_FILE: 'key' };

  function run([command, ...args]: readonly string[], signal?: AbortSignal) {
    const url = pathToFileURL(join(directory.path, 'bucket')).href;
    return runCommand(['backup', command, url, ...args], { directory: directory.path, environment, signal });
  }

  async function json(...args: readonly string[]) {
    const { code, stdout, stderr } = await run([...args, '--json']);
    assert.equal(code, 0, stderr);
    return JSON.parse(stdout);
  }

  before(async () => {
    directory = await TemporaryDirectory.create();
    await unpack(join(import.meta.dirname, '../fixtures/continuous-backup-1/encrypted'), directory.path);
  });

  after(() => directory[Symbol.asyncDispose]());

  test('members that take the printed options found the same cluster', async () => {
    const [{ to }] = (await json('list')).chains[0].spans;
    const restore = (name: string, ...args: readonly string[]) =>
      json(
        'restore',
        `--name=${name}`,
        `--data-dir=${name}`,
        '--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2',
        ...args,
      );
    const first = await restore('a', '--at', to.time);
    const second = await restore('b', ...first.sameMoment.split(' '));
    assert.deepEqual([first.revision, second.clusterId], [to.revision + 1e9, first.clusterId]);
    const snapshotOf = async (name: string) =>
      readFile((await filesOf(join(directory.path, name, 'snapshot')))[0]);
    assert.deepEqual(await snapshotOf('a'), await snapshotOf('b'));
  });

  test('verify gives the size of the snapshots and segments', async () => {
    const files = (await filesOf(join(directory.path, 'bucket'))).filter((file) =>
      /\.(snapshot|segment)$/.test(file),
    );
    const bytes = (await Promise.all(files.map(async (file) => stat(file)))).reduce(
      (sum, { size }) => sum + size,
      0,
    );
    const { sizeBytes, chains } = await json('verify');
    assert.deepEqual([sizeBytes, chains[0].sizeBytes], [bytes, bytes]);
    const [listed, verified] = [await run(['list']), await run(['verify'])];
    assert.match(verified.stdout, /\n[\d.]+ \w+ in all\n$/);
    assert.equal(verified.stdout.split('\n').at(-2), listed.stdout.split('\n').at(-2));
  });

  test('an interrupted or failed restore leaves nothing, and verify names the damage', async () => {
    assert.match((await run(['restore', '--data-dir=never'], AbortSignal.abort())).stderr, /interrupted/);
    const segments = (await filesOf(directory.path)).filter((file) => file.endsWith('.segment'));
    await truncate(segments.toSorted().at(-1), 70);
    const { code, stderr } = await run(['restore', '--data-dir=never']);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /^quorate: the object .* cut off after 70 bytes\. The last state before it .* --index \d+\n$/,
    );
    assert.equal((await readdir(directory.path)).includes('never'), false);
    const verified = await run(['verify']);
    assert.equal(verified.code, 1);
    assert.match(verified.stdout, /: 1 problem\n[^]*cut off after 70 bytes/);
  });
});
