import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import files, { cp, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { encodeCommand, EngineCopy, Store } from '@quorate/kv';
import { PutRequest } from '@quorate/protocol';
import { silentLogger } from '@quorate/replica/testing';
import { changeEngine } from './change-engine.ts';
import { openEngine } from './engine.ts';

/** Their copy takes two steps. */
const recordCount = 17;
const ownFiles = {
  sqlite: /^store\.sqlite$/,
  lmdb: /\.mdb$/,
  segments: /\.(segment|manifest)$/,
};

for (const [from, to] of [
  ['segments', 'sqlite'],
  ['segments', 'lmdb'],
  ['sqlite', 'segments'],
  ['lmdb', 'segments'],
] as const) {
  test(`a crash at any step from ${from} to ${to} leaves only whole stores`, async (context) => {
    const root = await temporaryDirectory(context);
    const directory = join(root, 'state');
    const whole = await applyUpTo(recordCount, from, directory);
    const crashes = await copiesAtEachStep(context, directory, async () =>
      changeEngine(to, directory, silentLogger),
    );
    assert(crashes.length >= 6);
    const plain = from === 'segments' ? to : from;
    for (const [step, crashed] of crashes.entries()) {
      // Release 0.4.0 opens its engine without a look at other files, and catches up from the log.
      const rolledBack = `${crashed}-rolled-back`;
      await cp(crashed, rolledBack, { recursive: true });
      assert.equal(await applyUpTo(recordCount, plain, rolledBack), whole, `step ${step}`);
      const later = await applyUpTo(recordCount + 1, plain, rolledBack);
      await changeEngine(plain, rolledBack, silentLogger);
      assert.equal(await applyUpTo(0, plain, rolledBack), later, `step ${step}`);

      for (const next of [from, to]) {
        const restarted = `${crashed}-${next}`;
        await cp(crashed, restarted, { recursive: true });
        await changeEngine(next, restarted, silentLogger);
        assert.equal(await applyUpTo(0, next, restarted), whole, `step ${step}, ${next}`);
        assert.deepEqual(await foreignFiles(next, restarted), [], `step ${step}, ${next}`);
      }
      await changeEngine('memory', crashed, silentLogger);
      assert.doesNotMatch((await readdir(crashed)).join(), /defragment|discard/);
    }
  });

  test(`a signal ends the copy from ${from} to ${to}, and nothing of it stays`, async (context) => {
    const directory = await temporaryDirectory(context);
    const whole = await applyUpTo(recordCount, from, directory);
    await assert.rejects(changeEngine(to, directory, silentLogger, AbortSignal.abort()), {
      code: 'start-cancelled',
    });
    assert.deepEqual(await foreignFiles(from, directory), []);
    assert.equal(await applyUpTo(0, from, directory), whole);
  });
}

test('a copy that release 0.5.0 has marked is never used, and is kept only if it has later entries', async (context) => {
  for (const [engine, index, kept] of [
    ['sqlite', 2, []],
    ['sqlite', 3, ['store.sqlite.damaged']],
    ['lmdb', 3, ['data.mdb.damaged']],
  ] as const) {
    const directory = await temporaryDirectory(context);
    const whole = await applyUpTo(2, 'segments', directory);
    await applyUpTo(index, engine, directory);
    await writeFile(join(directory, `discard-${engine}`), '');
    await changeEngine(engine, directory, silentLogger);
    assert.equal(await applyUpTo(0, engine, directory), whole);
    assert.deepEqual(await foreignFiles(engine, directory), kept);
  }
});

async function temporaryDirectory(context: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-change-engine-'));
  context.after(() => rm(directory, { recursive: true }));
  return directory;
}

/** Applies the entries up to `last` that the engine lacks, and returns its digest. */
async function applyUpTo(last: number, engine: keyof typeof ownFiles, directory: string): Promise<string> {
  const store = Store.open(await openEngine(engine, directory));
  for (let index = store.appliedIndex + 1; index <= last; index++) {
    const put = PutRequest.create({ key: Uint8Array.of(index), value: new Uint8Array(70_000) });
    const data = encodeCommand({ requestId: undefined, body: { $case: 'put', put } });
    store.apply([{ index, term: 1, data }]);
  }
  const digest = store.digest();
  await store.close();
  return digest;
}

async function foreignFiles(engine: keyof typeof ownFiles, directory: string): Promise<string[]> {
  return (await readdir(directory)).filter((name) => !ownFiles[engine].test(name));
}

/** Copies the directory before each step of the copy and each change of a name, as a kill would leave it. */
async function copiesAtEachStep(
  context: TestContext,
  directory: string,
  work: () => Promise<void>,
): Promise<string[]> {
  const copies: string[] = [];
  const observe = <Name extends string>(owner: Record<Name, Function>, name: Name): void => {
    const original = owner[name];
    context.mock.method(owner, name, function (this: unknown, ...args: unknown[]) {
      // An engine replaces its manifest in the background.
      if (!String(args[0]).endsWith('.new')) {
        const copy = `${directory}-${copies.length}`;
        cpSync(directory, copy, { recursive: true });
        copies.push(copy);
      }
      return original.apply(this, args);
    });
  };
  for (const name of ['rename', 'rm', 'writeFile']) observe(files, name);
  observe(EngineCopy.prototype, 'step');
  syncBuiltinESMExports();
  try {
    await work();
  } finally {
    context.mock.restoreAll();
    syncBuiltinESMExports();
  }
  return copies;
}
