import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { encodeCommand } from '../../commands/command.ts';
import { Store } from '../../store.ts';
import { batchOf, recordAt } from '../../testing/engine-batches.ts';
import { assertEngineError, engineContract, withDirectory } from '../../testing/engine-contract.ts';
import { putRequest } from '../../testing/store-driver.ts';
import { DiskFiles } from './disk-files.ts';
import { readManifest } from './manifest.ts';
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
      while (engine.isShrinkOverdue) engine.shrink();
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

for (const kind of ['records', 'metadata entries']) {
  test(`a step of cleaning moves few small ${kind}, also after a large commit`, () =>
    withDirectory(async (directory) => {
      const engine = SegmentEngine.open({ directory });
      const facts = positions(1, 10_000).map((id) => ({ name: `${id}`, content: Uint8Array.of(1) }));
      engine.commit(kind === 'records' ? batchOf(1, 10_000) : batchOf(1, 0, { facts }));
      const { inUseBytes } = engine.size();
      engine.commit(batchOf(1, 0, { records: [long], removedPositions: [long.position] }));
      for (let before = engine.size().totalBytes; engine.shrink(); before = engine.size().totalBytes)
        assert(engine.size().totalBytes - before < inUseBytes / 4);
      await engine.close();
      assert(bytesIn(directory) < 1.01 * inUseBytes);
    }));
}

const entryOf = (index: number, body) => ({
  index,
  term: 1,
  data: encodeCommand({ requestId: undefined, body }),
});

test('large writes wait for the steps of cleaning, so that they do not outrun it', () =>
  withDirectory(async (directory) => {
    const engine = SegmentEngine.openOn(new DiskFiles(directory), null, 16_384);
    const store = Store.open(engine, { commitMaxBytes: 8192 });
    const apply = (body) => store.apply([entryOf(store.appliedIndex + 1, body)]);
    for (const id of positions(1, 3000)) apply({ $case: 'put', put: putRequest(`${id}`, 'v'.repeat(100)) });
    for (const round of positions(1, 80)) {
      apply({ $case: 'put', put: putRequest('large', 'v'.repeat(16_000)) });
      apply({ $case: 'compaction', compaction: { revision: store.revision, physical: false } });
      await engine.sync();
      assert(store.sizeBytes < 2 * store.sizeInUseBytes + 16_384, `in round ${round}`);
    }
    await store.close();
  }));

test('an idle store appends nothing, but its applied index becomes durable', () =>
  withDirectory(async (directory) => {
    const store = Store.open(SegmentEngine.open({ directory }));
    for (const index of [1, 2]) {
      const before = store.sizeBytes;
      store.apply([{ index, term: 1, data: null }]);
      store.digest();
      const length = store.sizeBytes;
      assert(length > before);
      store.digest();
      assert.equal(await store.sync(), index);
      assert.deepEqual(readManifest(new DiskFiles(directory)).segments, [{ id: 1, length }]);
    }
    await store.close();
    const before = bytesIn(directory);
    const reopened = Store.open(SegmentEngine.open({ directory }));
    assert.equal(reopened.appliedIndex, 2);
    await reopened.close();
    assert.equal(bytesIn(directory), before);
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
    assertEngineError(() => engine.commit(batchOf(1, 0)), 'damaged');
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

/** Makes the data large enough to be read ahead. */
const long = { position: 2 ** 41, header: Uint8Array.of(1), value: new Uint8Array(2 ** 24) };

test('much data is read ahead, without missing, long or damaged records', () =>
  withDirectory(async (directory) => {
    const engine = SegmentEngine.open({ directory });
    const wanted = positions(1, 100).reverse();
    engine.commit(batchOf(1, 100));
    assert.equal(engine.readAhead(wanted, Infinity), null);
    const lastByte = engine.size().totalBytes - 1;
    engine.commit(batchOf(1, 0, { records: [long] }));
    assert.equal(engine.readAhead(wanted, 0), null, 'a removal needs no read');
    assert.deepEqual(await engine.readAhead([777, long.position, ...wanted], Infinity), wanted.map(recordAt));
    const some = await engine.readAhead(wanted, 1000);
    assert(some.length > 0 && some[0].value.buffer.byteLength <= 1000);
    assert.deepEqual(
      some,
      some.map(({ position }) => recordAt(position)),
    );

    const file = join(directory, '0000000001.segment');
    const bytes = readFileSync(file);
    bytes[lastByte] ^= 1;
    writeFileSync(file, bytes);
    assert.deepEqual(await engine.readAhead(wanted, Infinity), wanted.slice(1).map(recordAt));
    assertEngineError(() => engine.read(100), 'damaged');
    await engine.close();
    assert.equal(engine.readAhead(wanted, Infinity), null);
  }));

for (const end of ['defragment', 'close']) {
  test(`${end} closes no file before the thread has read it`, () =>
    withDirectory(async (directory) => {
      const engine = SegmentEngine.open({ directory });
      engine.commit(batchOf(1, 100));
      engine.commit(batchOf(1, 0, { records: [long] }));
      await engine.sync();
      let records = null;
      void engine.readAhead(positions(1, 100), Infinity).then((answer) => (records = answer));
      engine.commit(batchOf(1, 0, { removedPositions: [long.position] }));
      await engine[end](setImmediate);
      assert.deepEqual(records, positions(1, 100).map(recordAt));
      await engine.close();
      assert.equal(bytesIn(directory) < long.value.length, end === 'defragment');
    }));
}

test('cleaning does not wait for the thread', () =>
  withDirectory(async (directory) => {
    const engine = SegmentEngine.openOn(new DiskFiles(directory), null, 16_384);
    for (let first = 1; first < 2000; first += 100) engine.commit(batchOf(first, 100));
    engine.commit(batchOf(1, 0, { records: [long] }));
    const reading = engine.readAhead(positions(1, 100), Infinity);
    engine.commit(batchOf(1, 0, { removedPositions: [long.position] }));
    while (engine.shrink());
    assert.deepEqual(await reading, positions(1, 100).map(recordAt));
    await engine.close();
    assert(bytesIn(directory) < 2 * engine.size().inUseBytes);
  }));
