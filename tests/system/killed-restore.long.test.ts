import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, readdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { createSecretFile } from '@quorate/certificates/secret';
import { openMember, restoreMember } from 'quorate';
import { freePorts } from './harness/free-ports.ts';

const patient = { timeoutMs: 120_000 };
const unfinishedSnapshot = 'snapshot/0000000000000001-0000000000000001.tmp';
const scratch = 'quorate-scratch-aQWzKg';
const refusal = {
  code: 'backup-exists',
  message: /did not finish.*Repeat the restore.*\{ startEmpty: true \}$/,
};

async function saveBackup(folder: string): Promise<string> {
  const file = join(folder, 'saved.snapshot');
  await using member = await openMember({ dataDir: join(folder, 'source') });
  await member.client.put('color', 'blue', patient);
  await member.saveBackup(file);
  return file;
}

async function leaveFiles(dataDir: string, files: readonly string[]): Promise<void> {
  for (const file of files) {
    await mkdir(dirname(join(dataDir, file)), { recursive: true });
    await writeFile(join(dataDir, file), '');
  }
}

for (const [release, files] of [
  ['this release', ['restoring', unfinishedSnapshot, `${scratch}/store.sqlite`]],
  ['0.6.0', [unfinishedSnapshot, `${scratch}/store.sqlite`]],
] as const) {
  test(`after a killed restore of ${release}, a member starts only with a repeated restore or with startEmpty`, async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
    const file = await saveBackup(folder.path);
    const [dataDir, emptyDir] = [join(folder.path, 'restored'), join(folder.path, 'empty')];
    for (const each of [dataDir, emptyDir]) await leaveFiles(each, files);

    // The first refusal must leave the reason for the second.
    for (let start = 1; start <= 2; start += 1) await assert.rejects(openMember({ dataDir }), refusal);
    await restoreMember({ dataDir }, { file });
    await using restored = await openMember({ dataDir });
    assert.equal((await restored.client.get('color', patient))?.text(), 'blue');

    await (await openMember({ dataDir: emptyDir, startEmpty: true })).close();
    await using empty = await openMember({ dataDir: emptyDir });
    assert.equal((await empty.client.put('color', 'red', patient)).revision, 2);
    assert.ok(!(await readdir(emptyDir)).includes(scratch));
  });
}

test('a member whose restore was killed bootstraps nothing with empty peers, and joins restored ones', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
  const file = await saveBackup(folder.path);
  const clusterSecret = join(folder.path, 'cluster.secret');
  await createSecretFile(clusterSecret);
  const [a = '', b = '', c = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const optionsOf = (name: string) => ({
    dataDir: join(folder.path, name),
    name,
    members: { a, b, c },
    clusterSecret,
  });
  await leaveFiles(join(folder.path, 'c'), ['restoring', unfinishedSnapshot]);
  {
    await using _a = await openMember(optionsOf('a'));
    await using _b = await openMember(optionsOf('b'));
    for (const joins of [false, true])
      await assert.rejects(openMember({ ...optionsOf('c'), joins }), refusal);
  }
  for (const name of ['a', 'b']) await restoreMember(optionsOf(name), { file });
  await using first = await openMember(optionsOf('a'));
  await using second = await openMember(optionsOf('b'));
  await Promise.all([first.ready, second.ready]);
  await using third = await openMember(optionsOf('c'));
  await third.ready;
  assert.equal((await third.client.get('color', patient))?.text(), 'blue');
});
