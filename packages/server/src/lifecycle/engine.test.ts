import assert from 'node:assert/strict';
import { chownSync, lstatSync, readdirSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { StoreOwner } from '@quorate/storage/owner';
import { openEngine } from './engine.ts';

const skip = process.geteuid?.() !== 0 && 'it needs root';

for (const name of ['sqlite', 'lmdb', 'segments'] as const) {
  test(`root gives the index and the defragmented copy of ${name} to the owner`, { skip }, async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
    chownSync(folder.path, 4321, 4321);
    const ofRoot = () =>
      readdirSync(folder.path, { recursive: true, encoding: 'utf8' }).filter(
        (file) => lstatSync(join(folder.path, file), { throwIfNoEntry: false })?.uid === 0,
      );
    const engine = await openEngine(name, join(folder.path, 'state'), { owner: StoreOwner.of(folder.path) });
    try {
      engine.indexFile.begin();
      engine.indexFile.finish();
      await engine.defragment(async () => {
        assert.deepEqual(ofRoot(), []);
        await setImmediate();
      });
      assert.deepEqual(ofRoot(), []);
    } finally {
      await engine.close();
    }
  });
}
