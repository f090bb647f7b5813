import assert from 'node:assert/strict';
import { cpSync, existsSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { batchOf } from '../testing/engine-batches.ts';
import { withDirectory } from '../testing/engine-contract.ts';
import type { Engine, EngineBatch } from './engine.ts';
import { LmdbEngine } from './lmdb-engine.ts';
import { MemoryEngine } from './memory-engine.ts';
import { SqliteEngine } from './sqlite-engine.ts';

const positions = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);
const fact = (name: string, byte: number) => ({ name, content: Uint8Array.of(byte) });

function contentOf(engine: Engine): string[] {
  const view = engine.openView();
  const lines = view
    .facts()
    .map(({ name, content }) => `${name} ${content.join()}`)
    .sort();
  for (const { position, value } of view.records()) lines.push(`${position} ${value.join()}`);
  view.close();
  return lines;
}

for (const Kind of [SqliteEngine, LmdbEngine]) {
  test(`${Kind.name} frees half-empty pages, follows commits meanwhile, and waits for a view`, () =>
    withDirectory(async (directory) => {
      const engine = Kind.open({ directory });
      const model = new MemoryEngine();
      const commit = (batch: EngineBatch): void => {
        engine.commit(batch);
        model.commit(batch);
      };
      commit(batchOf(1, 9000, { facts: [fact('kept', 1), fact('gone', 1), fact('changed', 1)] }));
      commit(batchOf(1, 0, { removedPositions: positions(4500).map((number) => 2 * number) }));
      const before = engine.size();
      const view = engine.openView();
      const batches = [
        batchOf(9001, 5),
        batchOf(9006, 5, { removedPositions: [1, 8001], removedFacts: ['gone'] }),
        batchOf(9011, 5, { facts: [fact('changed', 2)] }),
        batchOf(1, 0, { removedPositions: [9013, 9014, 9015] }),
        batchOf(9014, 1),
      ];
      const pause = async (): Promise<void> => {
        commit(batches.shift() ?? assert.fail('it ends with the view'));
        if (batches.length === 0) view.close();
      };
      await Promise.all([engine.defragment(pause), engine.defragment(pause)]);
      assert.equal(batches.length, 0);
      assert.ok(engine.size().totalBytes < before.totalBytes * 0.7);
      await engine.sync();
      commit(batchOf(9020, 1));
      await engine.defragment(setImmediate);
      await engine.close();
      const reopened = Kind.open({ directory });
      assert.deepEqual(contentOf(reopened), contentOf(model));
      await reopened.close();
    }));

  test(`${Kind.name} loses nothing and keeps no copy if it is closed or killed halfway`, () =>
    withDirectory(async (parent) => {
      const [closed, killed] = [path.join(parent, 'closed'), path.join(parent, 'killed')];
      const engine = Kind.open({ directory: closed });
      engine.commit(batchOf(1, 5000));
      const expected = contentOf(engine);
      const refusal = assert.rejects(engine.defragment(setImmediate), /is being closed/);
      await setImmediate();
      cpSync(closed, killed, { recursive: true, filter: (file) => !/-shm$|lock\.mdb$/.test(file) });
      await Promise.all([engine.close(), refusal]);
      for (const directory of [closed, killed]) {
        assert.equal(existsSync(path.join(directory, 'defragment')), directory === killed);
        const reopened = Kind.open({ directory });
        assert.deepEqual(contentOf(reopened), expected);
        assert.equal(existsSync(path.join(directory, 'defragment')), false);
        await reopened.close();
      }
    }));
}

test('a SQLite file that another program has open is not replaced, and stays in use', () =>
  withDirectory(async (directory) => {
    const other = SqliteEngine.open({ directory });
    const engine = SqliteEngine.open({ directory });
    engine.commit(batchOf(1, 2));
    await assert.rejects(engine.defragment(setImmediate), { code: 'locked' });
    engine.commit(batchOf(3, 1));
    assert.equal(contentOf(other).length, 3);
    await Promise.all([other.close(), engine.close()]);
  }));
