import assert from 'node:assert/strict';
import { randomFillSync } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { open } from 'lmdb';
import { batchOf } from '../testing/engine-batches.ts';
import { assertEngineError, engineContract, withDirectory } from '../testing/engine-contract.ts';
import { LmdbEngine } from './lmdb-engine.ts';

engineContract({ name: 'lmdb', isPersistent: true, open: (directory) => LmdbEngine.open({ directory }) });

test('a file of any length that is not a database causes a clear error', () =>
  withDirectory((directory) => {
    for (const length of [0, 1, 63, 4096, 100_000]) {
      writeFileSync(path.join(directory, 'data.mdb'), randomFillSync(new Uint8Array(length)));
      assertEngineError(() => LmdbEngine.open({ directory }), 'damaged');
    }
  }));

test('the file of a later release is refused', () =>
  withDirectory(async (directory) => {
    const root = open({ path: directory, noSubdir: false, maxDbs: 2 });
    root
      .openDB<Uint8Array, string>({ name: 'fact', encoding: 'binary' })
      .putSync('lmdb-format', Uint8Array.of(2));
    await root.close();
    assertEngineError(() => LmdbEngine.open({ directory }), 'newer-format');
  }));

test('a failed commit changes nothing', () =>
  withDirectory(async (directory) => {
    const engine = LmdbEngine.open({ directory });
    engine.commit(batchOf(1, 3));
    // LMDB refuses to append an existing position.
    assertEngineError(() => engine.commit(batchOf(3, 2, { removedPositions: [1] })), 'failed');
    assert.notEqual(engine.read(1), null);
    assert.equal(engine.read(4), null);
    await engine.close();
  }));

test('a commit that changes nothing writes nothing, so that it need not wait for the disk', () =>
  withDirectory(async (directory) => {
    const engine = LmdbEngine.open({ directory });
    const file = path.join(directory, 'data.mdb');
    const facts = [{ name: 'state', content: Uint8Array.of(1) }];
    engine.commit(batchOf(1, 3, { facts }));
    const before = readFileSync(file);
    engine.commit(batchOf(4, 0, { facts }));
    assert.ok(readFileSync(file).equals(before));
    await engine.close();
  }));
