import assert from 'node:assert/strict';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { NodeFileSystem } from './node-file-system.ts';
import { testFileSystem } from './testing/file-system-contract.ts';
import { runSource } from './testing/run-source.ts';

testFileSystem('the real disk', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-disk-'));
  return {
    fileSystem: new NodeFileSystem(),
    directory,
    other: new NodeFileSystem(),
    tearDown: () => rm(directory, { recursive: true }),
  };
});

const holderSource = `
  import { NodeFileSystem } from '@quorate/storage/node';
  const result = await new NodeFileSystem().lock(process.argv[1]);
  process.stdout.write(result.kind === 'held' ? 'held by ' + result.by : result.kind);
  if (result.kind === 'acquired') setInterval(() => undefined, 1000);
`;

test('a lock names the process that holds it, and ends when that process is killed', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-lock-'));
  context.after(() => rm(directory, { recursive: true }));
  const path = join(directory, 'lock');
  const fileSystem = new NodeFileSystem();

  const holder = await runSource(context, holderSource, path);
  assert.equal(holder.said, 'acquired');
  assert.deepEqual(await fileSystem.lock(path), { kind: 'held', by: `process ${holder.pid}` });
  await holder.kill();

  // The files of the killed process are no obstacle, even if another process has its id now.
  const taken = await fileSystem.lock(path);
  assert(taken.kind === 'acquired');
  const refused = await runSource(context, holderSource, path);
  assert.equal(refused.said, `held by process ${process.pid}`);
  await refused.kill();
  await taken.lock.release();
});

test('of several processes that start together one gets the lock', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-lock-'));
  context.after(() => rm(directory, { recursive: true }));
  const path = join(directory, 'lock');
  // Start with the files of a killed owner.
  await (await runSource(context, holderSource, path)).kill();
  const holders = await Promise.all([1, 2, 3].map(() => runSource(context, holderSource, path)));
  assert.equal(holders.filter((holder) => holder.said === 'acquired').length, 1);
  for (const holder of holders) await holder.kill();
});

/** Takes only the kernel's lock, as earlier releases do. A process of another container sees only that one too. */
const plainHolderSource = `
  import { DatabaseSync } from 'node:sqlite';
  globalThis.database = new DatabaseSync(process.argv[1], { timeout: 0 });
  try {
    database.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE');
    process.stdout.write('acquired');
    setInterval(() => undefined, 1000);
  } catch {
    process.stdout.write('held');
  }
`;

test('a process keeps the lock when it copies its directory, and the copy is not locked', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-lock-'));
  const copy = `${directory}-copy`;
  context.after(() => Promise.all([directory, copy].map((each) => rm(each, { recursive: true }))));
  const path = join(directory, 'lock');
  const fileSystem = new NodeFileSystem();
  const taken = await fileSystem.lock(path);
  assert(taken.kind === 'acquired');
  await cp(directory, copy, { recursive: true });
  assert.equal((await fileSystem.lock(path)).kind, 'held');
  assert.equal((await runSource(context, holderSource, path)).said, `held by process ${process.pid}`);
  const ofCopy = await runSource(context, holderSource, join(copy, 'lock'));
  assert.equal(ofCopy.said, 'acquired');
  await ofCopy.kill();
  assert.equal(taken.lock.renew?.(), true);
  assert.equal((await runSource(context, plainHolderSource, path)).said, 'held');
  await taken.lock.release();
});

test('a renewal finds a process that has taken a dropped lock', {
  skip: process.platform === 'win32',
}, async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-lock-'));
  context.after(() => rm(directory, { recursive: true }));
  const path = join(directory, 'lock');
  const fileSystem = new NodeFileSystem();
  const taken = await fileSystem.lock(path);
  assert(taken.kind === 'acquired');
  await readFile(path);
  const intruder = await runSource(context, plainHolderSource, path);
  assert.equal(intruder.said, 'acquired');
  assert.deepEqual([taken.lock.renew?.(), taken.lock.renew?.()], [false, false]);
  await taken.lock.release();
  assert.equal((await fileSystem.lock(path)).kind, 'held');
  await intruder.kill();

  // A running process that has the id of a killed owner is no obstacle.
  await writeFile(`${path}.pid`, `${process.ppid}\n`);
  const again = await fileSystem.lock(path);
  assert(again.kind === 'acquired');
  await again.lock.release();
});
