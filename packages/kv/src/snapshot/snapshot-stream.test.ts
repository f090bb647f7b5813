import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { describe, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import type { Worker } from 'node:worker_threads';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { SqliteEngine } from '../engine/sqlite-engine.ts';
import { KeyIndex } from '../index/key-index.ts';
import { Store } from '../store.ts';
import { decodeState } from '../store-state.ts';
import { StoreSnapshot } from './store-snapshot.ts';
import { DyingThread } from '../testing/dying-thread.ts';
import { withDirectory } from '../testing/engine-contract.ts';
import { StoreDriver } from '../testing/store-driver.ts';

/** More records than a thread is started for, and most of them old versions. */
const records = 52_000;

function fill(driver: StoreDriver): void {
  const value = 'x'.repeat(100);
  for (let count = 0; count < records; count += 1) driver.put(`key ${count % 1_000}`, value);
}

/** The number of chunks and a hash of them, because a comparison of the large contents would print too much. */
async function summaryOf(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<string> {
  const hash = createHash('sha256');
  let count = 0;
  for await (const chunk of chunks) {
    hash.update(`${chunk.length},`).update(chunk);
    count += 1;
  }
  return `${count} chunks, ${hash.digest('hex')}`;
}

describe('the stream of a large snapshot', () => {
  test('is read by another thread, if there is a core for it', { skip: availableParallelism() === 1 }, () =>
    withDirectory(async (directory) => {
      const engine = SqliteEngine.open({ directory });
      fill(new StoreDriver(Store.open(engine, { commitMaxEntries: 1_000 })));
      const view = engine.openView();
      const thread = view.encodeInThread?.(decodeState(view.facts()));
      assert.ok(thread);
      let sent = 0;
      for await (const chunk of thread.chunks()) sent = chunk.records;
      assert.equal(sent, records);
      view.close();
      await engine.close();
    }),
  );

  test('has the same chunks, whichever thread reads the records', () =>
    withDirectory(async (directory) => {
      const driver = new StoreDriver(Store.open(SqliteEngine.open({ directory })));
      fill(driver);
      const snapshot = driver.store.openSnapshot();
      driver.put('later', '1');
      assert.equal(await summaryOf(snapshot.stream()), await summaryOf(snapshot.chunks()));
      snapshot.close();
      await driver.store.close();
    }));

  test('has all records, although some are removed before the other thread reads them', () =>
    withDirectory(async (directory) => {
      const engine = SqliteEngine.open({ directory });
      const driver = new StoreDriver(Store.open(engine));
      fill(driver);
      while (engine.upkeep !== 'done') await setTimeout(1); // Until then nothing is removed.
      const snapshot = driver.store.openSnapshot();
      driver.compact(driver.store.revision);
      driver.store.removeCompacted(records / 2);
      assert.equal(await summaryOf(snapshot.stream()), await summaryOf(snapshot.chunks()));
      snapshot.close();
      await driver.store.close();
    }));

  test('is complete when the other thread dies', async () => {
    const engine = new MemoryEngine();
    fill(new StoreDriver(Store.open(engine, { commitMaxEntries: 1 })));
    const whole = [...new StoreSnapshot(engine.openView(), new KeyIndex(), () => undefined).chunks()];
    for (const sent of [0, 1, Infinity]) {
      const view = engine.openView();
      view.encodeInThread = () => new DyingThread(view, sent);
      const snapshot = new StoreSnapshot(view, new KeyIndex(), () => undefined);
      assert.equal(await summaryOf(snapshot.stream()), await summaryOf(whole), `after ${sent} chunks`);
    }
  });

  test('is complete when the other thread cannot start, and tells of that', async () => {
    const engine = new MemoryEngine();
    new StoreDriver(Store.open(engine, { commitMaxEntries: 1 })).put('a', '1');
    const view = engine.openView();
    view.encodeInThread = () => {
      throw new Error('no more threads');
    };
    const snapshot = new StoreSnapshot(view, new KeyIndex(), () => undefined);
    assert.equal(await summaryOf(snapshot.stream()), await summaryOf(snapshot.chunks()));
    assert.equal(snapshot.threadFailure?.message, 'no more threads');
  });

  test(
    'is complete when a real thread is killed, and tells of that',
    { skip: availableParallelism() === 1 },
    () =>
      withDirectory(async (directory) => {
        const engine = SqliteEngine.open({ directory });
        const driver = new StoreDriver(Store.open(engine));
        fill(driver);
        const snapshot = driver.store.openSnapshot();
        await setTimeout(0); // Until then, the process may still announce the engine's own thread.
        const started = once(process, 'worker');
        const chunks: Uint8Array[] = [];
        for await (const chunk of snapshot.stream()) {
          if (chunks.push(chunk) === 5) await ((await started)[0] as Worker).terminate();
        }
        assert.equal(await summaryOf(chunks), await summaryOf(snapshot.chunks()));
        assert.match(snapshot.threadFailure?.message ?? '', /ended with code 1/);
        snapshot.close();
        await driver.store.close();
      }),
  );

  test('ends when the snapshot is closed while it waits', () =>
    withDirectory(async (directory) => {
      const driver = new StoreDriver(Store.open(SqliteEngine.open({ directory })));
      fill(driver);
      const snapshot = driver.store.openSnapshot();
      const stream = snapshot.stream();
      for (let taken = 0; taken < 5; taken += 1) await stream.next();
      const next = stream.next();
      snapshot.close();
      if ((await next).done !== true) for await (const _ of stream);
      await driver.store.close();
    }));

  test('ends when its reader leaves', () =>
    withDirectory(async (directory) => {
      const driver = new StoreDriver(Store.open(SqliteEngine.open({ directory })));
      fill(driver);
      const snapshot = driver.store.openSnapshot();
      const stream = snapshot.stream();
      await stream.next();
      await stream.return();
      snapshot.close();
      await driver.store.close();
    }));
});
