import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs, { appendFile, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { after, test } from 'node:test';
import type { Context } from '../context.ts';
import { type ImportSource, openImportSource } from './import-source.ts';

const directory = await mkdtemp(join(tmpdir(), 'quorate-import-source-'));
after(() => rm(directory, { recursive: true }));
const mebibyte = 1024 ** 2;
const long = Array.from({ length: 18 }, () => randomBytes(mebibyte - 1));

function openSource(path: string, chunks: readonly Buffer[] = [], TMPDIR = directory): Promise<ImportSource> {
  const context = { stdin: Readable.from(chunks), directory, environment: { TMPDIR } };
  return openImportSource(path, context as unknown as Context);
}

test('a long pipe can be read again, and its copy has no name', async () => {
  await using source = await openSource('-', long);
  for (const _reading of [1, 2, 3]) assert.ok((await buffer(source.chunks())).equals(Buffer.concat(long)));
  assert.deepEqual(await readdir(directory), []);
});

test('only a long pipe needs a temporary directory', async () => {
  const missing = join(directory, 'missing');
  await using short = await openSource('-', long.slice(0, 2), missing);
  assert.equal((await buffer(short.chunks())).length, 2 * long[0].length);
  await using source = await openSource('-', long, missing);
  await assert.rejects(buffer(source.chunks()), { message: /cannot copy .*missing/, hint: /TMPDIR/ });
});

test('the copy of a pipe leaves room on its disk, and in memory', async (context) => {
  const statfs = context.mock.method(fs, 'statfs');
  context.mock.method(process, 'constrainedMemory', () => 2 * mebibyte);
  syncBuiltinESMExports();
  context.after(() => {
    context.mock.restoreAll();
    syncBuiltinESMExports();
  });
  for (const [disk, fits] of [
    [{ blocks: 100_000, bavail: 600 }, true],
    [{ blocks: 100_000, bavail: 500 }, false],
    [{ blocks: 64, bavail: 20 }, true],
    [{ blocks: 64, bavail: 16 }, false],
    [{ blocks: 0, bavail: 0 }, true],
    [{ blocks: 64, bavail: 64, type: 0x01021994 }, false],
  ] as const) {
    statfs.mock.mockImplementation(async () => ({ bsize: mebibyte, ...disk }));
    await using source = await openSource('-', long);
    if (fits) await buffer(source.chunks());
    else await assert.rejects(buffer(source.chunks()), /too little room/, JSON.stringify(disk));
  }
});

test('a file may be replaced between two readings, but not modified', async () => {
  const [file, moved] = [join(directory, 'file'), join(directory, 'moved')];
  await writeFile(file, 'first');
  await using source = await openSource('file');
  await rename(file, moved);
  await writeFile(file, 'second');
  assert.equal(String(await buffer(source.chunks())), 'first');
  await appendFile(moved, '!');
  await assert.rejects(buffer(source.chunks()), /file has changed during the import/);
});
