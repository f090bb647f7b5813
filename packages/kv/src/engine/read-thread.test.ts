import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { batchOf } from '../testing/engine-batches.ts';
import { withDirectory } from '../testing/engine-contract.ts';
import { mayCheckpointInThread } from './sqlite-checkpointer.ts';
import { SqliteEngine } from './sqlite-engine.ts';
import { ReadThread } from './read-thread.ts';

/** They have all bytes, zeros among them, and the first has no value. */
const records = Array.from({ length: 300 }, (_, length) => ({
  position: 2 ** 40 + length,
  header: Uint8Array.of(0, 255, length),
  value: Uint8Array.from({ length }, (_, at) => length + at),
}));
const withThread = { skip: !mayCheckpointInThread(process.versions['sqlite'] ?? '') };
const positions = records.map(({ position }) => position);

test('a large file is read ahead, also while it is defragmented, and a small one is not', withThread, () =>
  withDirectory(async (directory) => {
    const engine = SqliteEngine.open({ directory });
    engine.commit(batchOf(1, 0, { records }));
    assert.equal(engine.readAhead(positions, Infinity), null);
    const long = { position: 2 ** 41, header: Uint8Array.of(1), value: new Uint8Array(2 ** 24) };
    engine.commit(batchOf(1, 0, { records: [long] }));
    assert.deepEqual(await engine.readAhead([7, long.position, ...positions], Infinity), records);
    assert.deepEqual(await engine.readAhead(positions, 10_000), records.slice(0, 128));
    await engine.defragment(async () => {
      void engine.readAhead(positions, 0);
      await setTimeout(1);
    });
    engine.commit(batchOf(1, 0, { removedPositions: positions.slice(5) }));
    const last = engine.readAhead(positions, Infinity);
    await engine.close();
    assert.deepEqual(await last, records.slice(0, 5));
    assert.deepEqual(readdirSync(directory), ['store.sqlite'], 'no connection is left');
  }),
);

test('the thread takes a limited number of requests, and starts again after its end', () =>
  withDirectory(async (directory) => {
    const engine = SqliteEngine.open({ directory });
    engine.commit(batchOf(1, 0, { records }));
    const thread = new ReadThread(
      'engine/sqlite-read-worker',
      path.join(directory, 'store.sqlite'),
      assert.ifError,
    );
    for (let time = 0; time < 2; time += 1) {
      const answers = await Promise.all(
        positions.map(async (position) => thread.read({ positions: [position], maxBytes: Infinity })),
      );
      assert.equal(answers.filter((answer) => answer !== null).length, 32);
      assert.deepEqual(answers.slice(0, 32).flat(), records.slice(0, 32));
      await thread.end();
      assert.equal(thread.isRunning, false);
    }
    await engine.close();
  }));

test('a thread that fails leaves nobody waiting, is reported, and is given up the third time', () =>
  withDirectory(async (directory) => {
    const warnings = [];
    const thread = new ReadThread('engine/sqlite-read-worker', path.join(directory, 'missing'), (warning) =>
      warnings.push(warning),
    );
    for (let time = 0; time < 3; time += 1)
      assert.deepEqual(await thread.read({ positions: [1], maxBytes: Infinity }), []);
    assert.equal(thread.read({ positions: [1], maxBytes: Infinity }), null);
    assert.deepEqual(
      warnings.map(({ isLasting }) => isLasting),
      [false, false, true],
    );
    assert.match(warnings[0].message, /reads ahead in .*missing has failed: unable to open/);
  }));
