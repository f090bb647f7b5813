import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { encodeCommand, Store } from '@quorate/kv';
import { PutRequest } from '@quorate/protocol';
import { silentLogger } from '@quorate/replica/testing';
import { changeEngine } from './change-engine.ts';
import { openEngine } from './engine.ts';

test('the engine changes to segments and back, also after a change that was interrupted', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-change-engine-'));
  context.after(() => rm(directory, { recursive: true }));
  const put = PutRequest.create({ key: Uint8Array.of(1), value: new Uint8Array(600_000) });
  const data = encodeCommand({ requestId: undefined, body: { $case: 'put', put } });
  let digest = '';
  for (const [engine, leftovers, files] of [
    ['sqlite', [], /^store/],
    ['segments', [], /segment/],
    ['sqlite', ['discard-sqlite', 'store.sqlite'], /^store/],
    ['sqlite', ['discard-segments', 'segments.manifest'], /^store/],
    ['segments', ['discard-segments', '0000000009.segment'], /segment/],
    ['lmdb', [], /mdb$/],
    ['segments', [], /segment/],
  ] as const) {
    for (const name of leftovers) await writeFile(join(directory, name), 'half written');
    await changeEngine(engine, directory, silentLogger);
    const store = Store.open(await openEngine(engine, directory));
    if (digest !== '') assert.equal(store.digest(), digest);
    store.apply([{ index: store.appliedIndex + 1, term: 1, data }]);
    digest = store.digest();
    await store.close();
    assert.deepEqual(
      (await readdir(directory)).filter((name) => !files.test(name) || name.startsWith('discard')),
      [],
    );
  }
});

test('of several copies in a directory, the one with the most entries is kept', async (context) => {
  for (const counts of [
    { sqlite: 9, lmdb: 2, segments: 5 },
    { sqlite: 2, lmdb: 9, segments: 0 },
    { sqlite: 2, lmdb: 5, segments: 9 },
  ]) {
    const directory = await mkdtemp(join(tmpdir(), 'quorate-change-engine-'));
    context.after(() => rm(directory, { recursive: true }));
    const put = PutRequest.create({ key: Uint8Array.of(1) });
    const data = encodeCommand({ requestId: undefined, body: { $case: 'put', put } });
    for (const engine of ['sqlite', 'lmdb', 'segments'] as const) {
      const store = Store.open(await openEngine(engine, directory));
      for (let index = 1; index <= counts[engine]; index++) store.apply([{ index, term: 1, data }]);
      await store.close();
    }
    await changeEngine('segments', directory, silentLogger);
    const store = Store.open(await openEngine('segments', directory));
    assert.equal(store.appliedIndex, 9);
    await store.close();
    assert.doesNotMatch((await readdir(directory)).join(), /sqlite|mdb|discard/);
  }
});
