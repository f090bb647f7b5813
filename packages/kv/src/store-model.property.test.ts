import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import fc from 'fast-check';
import { LmdbEngine } from './engine/lmdb-engine.ts';
import { MemoryIndexFile } from './engine/index-file.ts';
import { MemoryEngine } from './engine/memory-engine.ts';
import { SegmentEngine } from './engine/segments/segment-engine.ts';
import { SqliteEngine } from './engine/sqlite-engine.ts';
import { withDirectory } from './testing/engine-contract.ts';
import {
  guardedHistories,
  type HistoryStep,
  histories,
  HistoryRun,
  quotaHistories,
  type Reopen,
  storeOptions,
} from './testing/history.ts';

/** The number of histories. Engines with files run a tenth of them. */
const runs = 75 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);

/** A memory engine keeps its content when it is closed, so opening it again returns the same one. */
function memory(): Reopen {
  const engine = new MemoryEngine(new MemoryIndexFile());
  return () => engine;
}

test('a store on the memory engine behaves like the model', async () => {
  await fc.assert(
    fc.asyncProperty(histories, storeOptions, async (history, options) => {
      await new HistoryRun(memory(), options).run(history);
    }),
    { numRuns: runs },
  );
});

test('quotas and the reserve behave like those of the model', async () => {
  await fc.assert(
    fc.asyncProperty(quotaHistories, storeOptions, async (history, options) => {
      await new HistoryRun(memory(), options).run(history);
    }),
    { numRuns: runs },
  );
});

test('permissions behave like those of the model', async () => {
  await fc.assert(
    fc.asyncProperty(guardedHistories, storeOptions, async (history, options) => {
      await new HistoryRun(memory(), options).run(history);
    }),
    { numRuns: runs },
  );
});

for (const [name, open] of [
  ['sqlite', (directory: string) => SqliteEngine.open({ directory })],
  ['segments', (directory: string) => SegmentEngine.open({ directory })],
  ['lmdb', (directory: string) => LmdbEngine.open({ directory })],
] as const) {
  test(`a store on the ${name} engine behaves like the model, and has the same digest as one in memory`, async () => {
    await fc.assert(
      fc.asyncProperty(fc.oneof(histories, quotaHistories), storeOptions, async (history, options) => {
        const inMemory = new HistoryRun(memory(), { countStepKeys: options.countStepKeys ?? 1 });
        const digest = await inDirectory(open, history, options);
        assert.equal(digest, await inMemory.run(history.filter(isCommand)));
      }),
      { numRuns: Math.ceil(runs / 10) },
    );
  });
}

async function inDirectory(
  open: (directory: string) => ReturnType<Reopen>,
  history: readonly HistoryStep[],
  options: object,
): Promise<string> {
  let digest = '';
  await withDirectory(async (directory) => {
    digest = await new HistoryRun(() => open(path.join(directory, 'engine')), options).run(history);
  });
  return digest;
}

function isCommand(step: HistoryStep): boolean {
  return step.type === 'commands';
}
