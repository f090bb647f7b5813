import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { readAhead } from './read-ahead.ts';

for (const takenMax of [3, Infinity]) {
  test(`the source ends before a reader that takes ${takenMax} pieces, and no file stays`, async () => {
    const fileSystem = new MemoryFileSystem(new MemoryDisk({ random: seededRandom(1) }));
    await fileSystem.makeDirectory('/scratch');
    const chunks = Array.from({ length: 8 }, () => randomBytes(50_000));
    let hasEnded = false;
    async function* source(): AsyncGenerator<Uint8Array, void> {
      yield* chunks;
      hasEnded = true;
    }
    const taken: Uint8Array[] = [];
    for await (const piece of readAhead(
      source(),
      { fileSystem, path: '/scratch', space: async () => null },
      0,
      () => taken.length >= 2,
    )) {
      assert.equal(hasEnded, taken.length >= 2);
      if (taken.push(piece) === takenMax) break;
    }
    assert.equal(Buffer.concat(taken).equals(Buffer.concat(chunks)), takenMax === Infinity);
    assert.deepEqual(await fileSystem.list('/scratch'), []);
  });
}

test('the snapshot ends before its file takes the reserve of the disk', async () => {
  const fileSystem = new MemoryFileSystem(new MemoryDisk({ random: seededRandom(1) }));
  await fileSystem.makeDirectory('/scratch');
  let written = 0;
  async function* chunks(): AsyncGenerator<Uint8Array, void> {
    for (; written < 8_000; written += 1_000) yield new Uint8Array(1_000);
  }
  const source = chunks();
  const scratch = { fileSystem, path: '/scratch', space: async () => ({ freeBytes: 20_003_500 - written }) };
  await assert.rejects(readAhead(source, scratch, 20_000_000, () => true).next(), {
    status: 'resource-exhausted',
  });
  assert.equal(written, 3_000);
  assert.equal((await source.next()).done, true);
  assert.deepEqual(await fileSystem.list('/scratch'), []);
});
