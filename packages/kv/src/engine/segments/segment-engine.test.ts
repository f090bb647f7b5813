import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { batchOf, recordAt } from '../../testing/engine-batches.ts';
import { assertEngineError, engineContract, withDirectory } from '../../testing/engine-contract.ts';
import { DiskFiles } from './disk-files.ts';
import { SegmentEngine } from './segment-engine.ts';

engineContract({
  name: 'segments',
  isPersistent: true,
  open: (directory) => SegmentEngine.open({ directory }),
});

const positions = (first: number, count: number) => Array.from({ length: count }, (_, at) => first + at);
const bytesIn = (directory: string) =>
  readdirSync(directory).reduce((sum, name) => sum + statSync(join(directory, name)).size, 0);

test('the files stay within twice the live data, behind records that never change', () =>
  withDirectory(async (directory) => {
    const engine = SegmentEngine.openOn(new DiskFiles(directory), null, 16_384);
    for (let first = 1; first < 30_000; first += 100) {
      engine.commit(
        batchOf(first, 100, { removedPositions: first > 8000 ? positions(first - 100, 100) : [] }),
      );
      engine.shrink();
      if (first % 1000 !== 1) continue;
      await engine.sync();
      assert.equal(
        engine.size().totalBytes + statSync(join(directory, 'segments.manifest')).size,
        bytesIn(directory),
      );
      assert(bytesIn(directory) < 2 * engine.size().inUseBytes + 16_384, `at ${first}`);
    }
    assert.deepEqual(engine.readFrom(1, 7900), positions(1, 7900).map(recordAt));
    await engine.close();
  }));

test('a defragmentation frees all space once a view has ended, which still reads its records', () =>
  withDirectory(async (directory) => {
    const engine = SegmentEngine.open({ directory });
    engine.commit(batchOf(1, 3000));
    const view = engine.openView();
    engine.commit(batchOf(1, 0, { removedPositions: positions(1, 1000) }));
    let pauses = 0;
    await engine.defragment(async () => {
      await engine.sync();
      if ((pauses += 1) < 8) return;
      assert.equal([...view.records()].length, 3000);
      view.close();
    });
    assert.equal(pauses, 8);
    assert(bytesIn(directory) < 1.01 * engine.size().inUseBytes);
    await Promise.all([assert.rejects(engine.defragment(setImmediate), /is being closed/), engine.close()]);
  }));

test('a missing or shortened file is damage, and a later format is refused', () =>
  withDirectory(async (directory) => {
    const engine = SegmentEngine.open({ directory });
    engine.commit(batchOf(1, 10));
    await engine.defragment(setImmediate);
    await engine.close();
    const open = () => SegmentEngine.open({ directory });
    assert.deepEqual(readdirSync(directory).toSorted(), ['0000000002.segment', 'segments.manifest']);
    for (const file of readdirSync(directory).map((name) => join(directory, name))) {
      const bytes = readFileSync(file);
      rmSync(file);
      assertEngineError(open, 'damaged');
      writeFileSync(file, bytes.subarray(0, -1));
      assertEngineError(open, 'damaged');
      writeFileSync(file, bytes);
    }
    const manifest = readFileSync(join(directory, 'segments.manifest')).fill(2, 4, 5);
    manifest.writeUInt32LE(crc32(manifest.subarray(4)));
    writeFileSync(join(directory, 'segments.manifest'), manifest);
    assertEngineError(open, 'newer-format');
  }));

test('a segment that is deleted while the engine is open fails the next sync', () =>
  withDirectory(async (directory) => {
    const engine = SegmentEngine.open({ directory });
    engine.commit(batchOf(1, 10));
    rmSync(join(directory, '0000000001.segment'));
    await assert.rejects(engine.close(), /0000000001\.segment is missing/);
  }));

test('cleaning waits for a view, and a defragmentation leaves the last of the disk to writes', () =>
  withDirectory(async (directory) => {
    const files = Object.assign(new DiskFiles(directory), { freeBytes: () => 1_000_000 });
    const engine = SegmentEngine.openOn(files, null, 16_384);
    for (let first = 1; first < 9000; first += 100) engine.commit(batchOf(first, 100));
    engine.commit(batchOf(1, 0, { removedPositions: positions(4001, 5000) }));
    const [view, before] = [engine.openView(), bytesIn(directory)];
    while (engine.shrink());
    assert(bytesIn(directory) < 1.1 * before);
    view.close();
    while (engine.shrink());
    await assert.rejects(engine.defragment(setImmediate), { code: 'disk-full' });
    await engine.close();
    assert(bytesIn(directory) < 0.7 * before);
  }));
