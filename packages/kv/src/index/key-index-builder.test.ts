import assert from 'node:assert/strict';
import test from 'node:test';
import fc from 'fast-check';
import { HistoryTable } from './key-history.ts';
import { KeyIndexBuilder } from './key-index-builder.ts';
import { KeyTable } from './key-table.ts';

const versionAt = (revision) => ({
  modRevision: revision,
  createRevision: 1,
  version: 1,
  position: revision,
});

test('added keys are merged with the sorted keys of a checkpoint, also across steps', () => {
  const key = fc.string({ unit: fc.constantFrom('\0', '1', '5', '\xff'), minLength: 1, maxLength: 6 });
  const merges = (count, added) => {
    const sorted = Array.from({ length: count }, (_, number) => String(number)).sort();
    const [keys, histories] = [new KeyTable(), new HistoryTable()];
    const checkpoint = new KeyIndexBuilder(keys, histories);
    for (const each of sorted) checkpoint.add(each, versionAt(1));
    const builder = new KeyIndexBuilder(keys, histories);
    for (const [at, each] of added.entries()) assert.ok(builder.add(each, versionAt(2 + at)));
    const found = [];
    builder.build().visitHistories({ start: '', end: null }, (each) => found.push(each) > 0);
    assert.deepEqual(found, [...new Set<string>([...sorted, ...added])].sort());
  };
  const counts = fc.constantFrom(0, 1, 100, 4_096, 9_000);
  fc.assert(fc.property(counts, fc.array(key, { maxLength: 200, size: 'max' }), merges), {
    seed: 1,
    numRuns: 30,
  });
});
