import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diskWith } from '../testing/etcd-files.ts';
import { saveContent } from './etcd-backup.ts';
import { chooseSnapshot } from './snapshot-folder.ts';

const day = (number: number, member = 'n1'): string => `/${member}-2026010${number}T000000Z.snapshot`;

async function* content(): AsyncGenerator<Uint8Array> {
  yield Buffer.of(1);
}

/** `indexes` has the log index of each whole file. The member `other` is of another cluster. */
async function choose(indexes: Record<string, number>, damaged = '/notes'): Promise<string> {
  const { fileSystem } = await diskWith({ [damaged]: Buffer.from('cut') });
  for (const [file, index] of Object.entries(indexes)) {
    await saveContent(
      fileSystem,
      file,
      { clusterId: file.includes('other') ? 2n : 1n, digest: '', content },
      index,
    );
  }
  return chooseSnapshot(fileSystem, '/');
}

test('the log says which member has the newest snapshot', async () => {
  assert.equal(await choose({ [day(1)]: 5, [day(2)]: 9, [day(3)]: 9, [day(4, 'n2')]: 7 }), day(3));
});

test('a folder with two timelines, or none, is refused', async () => {
  await assert.rejects(choose({ [day(1)]: 9, [day(2)]: 2 }), /later timestamp but a shorter log/);
  await assert.rejects(choose({ [day(1)]: 9, [day(2, 'other')]: 2 }), /another cluster/);
  await assert.rejects(choose({}), { code: 'missing' });
});

test('a damaged snapshot is passed over only if it is older', async () => {
  assert.equal(await choose({ [day(2)]: 9 }, day(1)), day(2));
  await assert.rejects(choose({ [day(2)]: 9 }, day(3)), /To do without it, name .*0102T/);
});
