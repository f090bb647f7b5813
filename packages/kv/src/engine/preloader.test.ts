import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { openSync, closeSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { batchOf, recordAt } from '../testing/engine-batches.ts';
import { withDirectory } from '../testing/engine-contract.ts';
import { type PreloadedFile, Preloader } from './preloader.ts';
import { SegmentEngine } from './segments/segment-engine.ts';
import { SqliteEngine } from './sqlite-engine.ts';

const sleep = async (ms: number, signal: AbortSignal): Promise<void> => setTimeout(ms, undefined, { signal });
const atOnce = { delayMs: 0, sleep, availableBytes: () => Infinity };
const mebibyte = 1024 * 1024;
const pause = async (): Promise<void> => setImmediate();
const runScript = (code: string): string =>
  execFileSync(process.execPath, ['--no-warnings', '--input-type=module', '--eval', code], {
    encoding: 'utf8',
    timeout: 60_000,
  }).trim();

test('files are read to their end, but only if they fit into the memory together', () =>
  withDirectory(async (directory) => {
    const bytes = 17 * mebibyte + 1;
    writeFileSync(path.join(directory, 'file'), new Uint8Array(bytes));
    const descriptor = openSync(path.join(directory, 'file'), 'r');
    const file: PreloadedFile = { bytes, withDescriptor: async (read) => read(descriptor) };
    const readWith = async (available: number): Promise<number> =>
      new Preloader(assert.ifError).run({ ...atOnce, availableBytes: () => available }, () => [file, file]);
    assert.equal(await readWith(2 * bytes), 2 * bytes);
    assert.equal(await readWith(2 * bytes - 1), 0);
    closeSync(descriptor);
  }));

test('a failed read causes one warning', async () => {
  const warnings: Error[] = [];
  const failure = new Error('I/O error');
  const file = { bytes: 1, withDescriptor: async () => Promise.reject(failure) };
  assert.equal(await new Preloader((warning) => warnings.push(warning)).run(atOnce, () => [file, file]), 0);
  assert.deepEqual(
    warnings.map(({ cause }) => cause),
    [failure],
  );
});

test('a stop waits for the current read, and starts no other', async () => {
  const [began, read] = [Promise.withResolvers<null>(), Promise.withResolvers<number>()];
  const preloader = new Preloader(assert.ifError);
  const withDescriptor = async (): Promise<number> => {
    began.resolve(null);
    return read.promise;
  };
  const running = preloader.run(atOnce, () => [{ bytes: 100, withDescriptor }]);
  await began.promise;
  const stopped = preloader.stop();
  assert.equal(await Promise.race([stopped, setImmediate('waiting')]), 'waiting');
  read.resolve(1);
  await stopped;
  assert.equal(await running, 1);
});

test('an endless preload does not keep the process alive', () => {
  const output = runScript(`
    const { Preloader } = await import(${JSON.stringify(new URL('preloader.ts', import.meta.url).href)});
    const alive = setInterval(() => {}, 1000);
    let reads = 0;
    const withDescriptor = (read) => {
      if ((reads += 1) === 3) clearInterval(alive);
      return read(descriptor).then(() => 1);
    };
    const descriptor = (await import('node:fs')).openSync(process.execPath, 'r');
    const { setTimeout } = await import('node:timers/promises');
    const sleep = (ms) => setTimeout(ms, null, { ref: false });
    new Preloader(console.log).run({ delayMs: 0, sleep, availableBytes: () => Infinity }, () => [{ bytes: 1e15, withDescriptor }]);
    process.on('exit', () => console.log(reads >= 3));`);
  assert.equal(output, 'true');
});

for (const [name, kind] of [
  ['sqlite', SqliteEngine],
  ['segments', SegmentEngine],
] as const) {
  test(`${name} reads nothing if it is closed before the delay has passed`, () =>
    withDirectory(async (directory) => {
      const engine = kind.open({ directory });
      engine.onWarning(assert.ifError);
      engine.commit(batchOf(1, 10));
      const preloading = engine.preload({ ...atOnce, delayMs: 3_600_000 });
      await engine.close();
      assert.equal(await preloading, 0);
    }));
}

test('another process finds SQLite locked after a preload and after a defragmentation', () =>
  withDirectory(async (directory) => {
    const file = path.join(directory, 'store.sqlite');
    // The exclusive mode needs the lock on the database file itself, and ignores the locks on the WAL's index.
    const tryLock = (): string =>
      runScript(`
        const database = new (await import('node:sqlite')).DatabaseSync(${JSON.stringify(file)});
        try {
          database.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE; COMMIT');
          console.log('free');
        } catch (error) {
          console.log(error.message);
        }`);
    const engine = SqliteEngine.open({ directory });
    engine.commit(batchOf(1, 1000));
    assert.equal(await engine.preload(atOnce), statSync(file).size);
    assert.equal(tryLock(), 'database is locked');
    await engine.defragment(pause);
    assert.equal(tryLock(), 'database is locked');
    if (process.platform === 'linux') {
      // The probe notices a lost lock.
      closeSync(openSync(file, 'r'));
      assert.equal(tryLock(), 'free');
    }
    await engine.close();
  }));

test('segments that are cleaned during a preload are deleted', () =>
  withDirectory(async (directory) => {
    const segments = (): string[] => readdirSync(directory).filter((name) => name.endsWith('.segment'));
    const engine = SegmentEngine.open({ directory });
    engine.onWarning(assert.ifError);
    for (let position = 1; position <= 12; position += 1)
      engine.commit(batchOf(1, 0, { records: [{ ...recordAt(position), value: new Uint8Array(mebibyte) }] }));
    const before = segments();
    const began = Promise.withResolvers<null>();
    const availableBytes = (): number => {
      began.resolve(null);
      return Infinity;
    };
    const preloading = engine.preload({ ...atOnce, availableBytes });
    await began.promise;
    await engine.defragment(pause);
    assert.deepEqual(
      segments().filter((name) => before.includes(name)),
      [],
    );
    assert.ok((await preloading) >= 4 * mebibyte);
    await engine.close();
  }));
