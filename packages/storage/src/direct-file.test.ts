import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { seededRandom } from '@quorate/raft/testing';
import fc from 'fast-check';
import { DirectFile } from './direct-file.ts';
import { blockBytes, type File } from './file-system.ts';
import { NodeFileSystem } from './node-file-system.ts';
import { command, commands, entriesWrite, hardState, index } from './testing/log-fixture.ts';
import { WriteAheadLog } from './write-ahead-log.ts';

const fileSystem = new NodeFileSystem();

async function newDirectory(context: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-direct-'));
  context.after(() => rm(directory, { recursive: true }));
  return directory;
}

/** A file that notes its writes, or fails them with this code. */
function notingFile(code: string | null = null): File & { readonly writes: [number, number][] } {
  const writes: [position: number, length: number][] = [];
  return {
    writes,
    size: () => assert.fail('nobody asks for the size'),
    read: () => assert.fail('nothing is read back'),
    write: async (source, position) => {
      writes.push([position, source.length]);
      if (code !== null) throw Object.assign(new Error(code), { code });
    },
    sync: async () => undefined,
    close: async () => undefined,
  };
}

test('writes of any lengths lie one behind the other, and only zeros follow them', async (context) => {
  const path = join(await newDirectory(context), 'file');
  const length = fc.oneof(fc.nat(3 * blockBytes), fc.constantFrom(blockBytes, 1024 * 1024, 1024 * 1024 + 1));
  const property = fc.asyncProperty(fc.array(length, { maxLength: 6 }), async (lengths) => {
    const pieces = lengths.map((bytes, number) => Buffer.alloc(bytes, `${number} is this piece;`));
    const file = await fileSystem.open(path, 'create-blocks');
    let end = 0;
    for (const piece of pieces) {
      await file.write(piece, end);
      end += piece.length;
    }
    await file.close();
    const found = await readFile(path);
    await rm(path);
    assert(found.length - end < blockBytes);
    assert(found.equals(Buffer.concat([...pieces, Buffer.alloc(found.length - end)])));
  });
  await fc.assert(property, { numRuns: 30 });
});

test('direct writes are whole blocks, and a write must not begin within other bytes', async () => {
  const [cached, direct] = [notingFile(), notingFile()];
  const file = new DirectFile(cached, direct);
  await file.write(new Uint8Array(10), 0);
  await file.write(new Uint8Array(blockBytes), 10);
  await assert.rejects(file.write(new Uint8Array(1), 10), /continues the last write/);
  assert.deepEqual(direct.writes, [
    [0, blockBytes],
    [0, 2 * blockBytes],
  ]);
  assert.deepEqual(cached.writes, []);
});

test('a disk that refuses direct writes gets this one and all later ones through the cache', async () => {
  const [cached, direct] = [notingFile(), notingFile('EINVAL')];
  const file = new DirectFile(cached, direct);
  await file.write(new Uint8Array(10), 0);
  await file.write(new Uint8Array(5), 10);
  assert.equal(direct.writes.length, 1);
  assert.deepEqual(cached.writes, [
    [0, 10],
    [10, 5],
  ]);
});

test('any other failure of a direct write is a failure of the write', async () => {
  const cached = notingFile();
  await assert.rejects(new DirectFile(cached, notingFile('EIO')).write(new Uint8Array(1), 0), {
    code: 'EIO',
  });
  assert.deepEqual(cached.writes, []);
});

test('entries can be read at once, although a reader has had the zeros in their place in the cache', async (context) => {
  const directory = await newDirectory(context);
  const options = { fileSystem, directory, random: seededRandom(1), segmentMaxBytes: 50_000 };
  const log = await WriteAheadLog.open(options);
  await log.append([entriesWrite(commands(1, 1, 1, 700), hardState(1, 0))]);
  for (let last = 2; last <= 200; last += 1) {
    const [, read] = await Promise.all([
      log.append([entriesWrite(commands(1, last, last, 700), hardState(1, 0))]),
      log.read(index(last - 1), index(last - 1), Infinity),
    ]);
    assert.deepEqual(read, [command(1, last - 1, 700)]);
  }
  await log.close();
  const again = await WriteAheadLog.open(options);
  assert.deepEqual([again.lastIndex, again.recovered.tornTail], [200, null]);
  await again.close();
});
