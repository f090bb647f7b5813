import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toMemberId } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { DataDirectory } from './data-directory.ts';
import { createIgnoredDirectory, ignoreInGit } from './git-ignore.ts';
import { StorageError } from './storage-error.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import { MemoryFileSystem } from './testing/memory-file-system.ts';

const path = '/project/data';
const identity = { clusterId: 0xc1n, memberId: toMemberId(0xa1n), name: 'alpha' };
const random = seededRandom(1);

async function start(disk: MemoryDisk): Promise<void> {
  const fileSystem = new MemoryFileSystem(disk);
  await createIgnoredDirectory(fileSystem, path);
  await (await DataDirectory.open({ fileSystem, path, identity, random })).close();
}

async function restore(disk: MemoryDisk): Promise<void> {
  await DataDirectory.create(
    { fileSystem: new MemoryFileSystem(disk), path, identity },
    async () => undefined,
  );
}

const has = (disk: MemoryDisk, name: string): boolean =>
  disk.files().some((file) => file.path === `${path}/${name}`);
const ignored = (disk: MemoryDisk): string => Buffer.from(disk.peek(`${path}/.gitignore`)).toString();

for (const [what, create] of Object.entries({ start, restore })) {
  test(`a ${what} makes Git ignore a directory that it creates, and no other`, async () => {
    const [fresh, prepared] = [new MemoryDisk({ random }), new MemoryDisk({ random })];
    for (const each of ['/project', path]) await new MemoryFileSystem(prepared).makeDirectory(each);
    for (const disk of [fresh, prepared]) await create(disk);
    assert.equal(ignored(fresh), '*\n');
    assert.equal(fresh.find('/project/.gitignore'), null);
    assert(!has(prepared, '.gitignore'));
  });

  test(`a killed ${what} leaves no .gitignore without an identity, and the next one adds it`, async () => {
    const whole = new MemoryDisk({ random });
    await create(whole);
    let repeated = 0;
    for (let step = 1; step <= whole.operations; step += 1) {
      const disk = new MemoryDisk({ random });
      disk.fault = ({ number }) => (number === step ? { kind: 'process-death' } : null);
      await create(disk).catch((error: unknown) => assert(error instanceof StorageError, String(error)));
      disk.fault = null;
      assert(has(disk, 'identity.json') || !has(disk, '.gitignore'));
      if (!has(disk, 'lock') || has(disk, 'identity.json')) continue;
      await create(disk);
      assert.equal(ignored(disk), '*\n');
      repeated += 1;
    }
    assert(repeated > 0);
  });
}

test('a restore takes a directory with only a .gitignore or its draft for empty', async () => {
  for (const isInstalled of [false, true]) {
    const disk = new MemoryDisk({ random });
    await createIgnoredDirectory(new MemoryFileSystem(disk), path);
    if (isInstalled) await ignoreInGit(new MemoryFileSystem(disk), path);
    await restore(disk);
    assert.deepEqual([has(disk, 'identity.json'), ignored(disk)], [true, '*\n']);
  }
});
