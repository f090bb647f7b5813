import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { restoredContent } from '../snapshot/snapshot-restoration.ts';
import { Store } from '../store.ts';
import { StoreDriver } from '../testing/store-driver.ts';
import { TimeTable } from './time-table.ts';
import { marksMax, TimeMarkList } from './time-mark-list.ts';

const yearMs = 365 * 86_400_000;

test('marks survive a restart, a snapshot and a restore, and the default retention all but the restore', async () => {
  const engine = new MemoryEngine();
  const driver = new StoreDriver(Store.open(engine));
  driver.apply({
    $case: 'raiseVersion',
    raiseVersion: { version: 4, isNilext: false, hasDefaultRetention: true },
  });
  for (const value of 'ab') driver.put('key', value);
  const kept = [
    { revision: 2, dateMs: 60 * yearMs },
    { revision: 3, dateMs: 7 },
  ];
  const ignored = [
    { revision: 2, dateMs: 8 },
    { revision: 4, dateMs: 9 },
  ];
  driver.apply({ $case: 'markTimes', markTimes: { marks: [...kept, ...ignored] } });
  const snapshot = driver.store.openSnapshot();
  const [follower, restored] = [Store.open(new MemoryEngine()), Store.open(new MemoryEngine())];
  await follower.install(snapshot.stream(), async () => {});
  const restoration = { appliedIndex: 1, appliedTerm: 1, bumpRevision: 0, markCompacted: false };
  await restored.install(
    restoredContent(() => snapshot.stream(), restoration),
    async () => {},
  );
  snapshot.close();
  for (const store of [Store.open(engine), follower, restored]) {
    assert.deepEqual(
      store.times.marks.map(({ revision, dateMs }) => ({ revision, dateMs })),
      kept,
    );
    assert.equal(store.times.hasDefaultRetention, store !== restored);
  }
});

test('marks that are cut off are reported as damage', () => {
  const facts = [{ name: 'time-marks', content: Uint8Array.of(2, 1, 1, 1) }];
  assert.throws(() => new TimeTable().restore(facts), { code: 'damaged' });
});

test('marks are bounded, and their gaps stay small for their age, also after a wrong timestamp', () => {
  const markList = new TimeMarkList();
  const count = 100_000;
  for (let revision = 1; revision <= count; revision += 1) {
    const isWrong = revision > 90_000 && revision < 95_000;
    markList.add({ revision, dateMs: revision * 1_000 + (isWrong ? yearMs : 0) });
    assert(markList.marks.length <= marksMax);
  }
  const { marks } = markList;
  assert.deepEqual([marks[0]?.revision, marks.at(-1)?.revision], [1, count]);
  for (const [index, { revision }] of marks.entries()) {
    const left = revision - (marks[index - 1]?.revision ?? 0) - 1;
    assert(left <= (count - revision) / 100, `${left} revisions are left out before ${revision}`);
  }
});

test('a table that is restored from its commits goes on like one that has run through', () => {
  const [through, restarted] = [new TimeTable(), new TimeTable()];
  const stored = new Map();
  let writtenBytes = 0;
  for (let index = 1; index <= 3000; index += 1) {
    for (const table of [through, restarted])
      table.applied(index, index % 5 === 0 ? undefined : 17 * index, index, index + 1);
    for (const fact of restarted.takeMetadata().facts) {
      stored.set(fact.name, fact);
      writtenBytes += fact.content.length;
    }
    if (index % 101 === 0) restarted.restore([...stored.values()]);
  }
  assert.deepEqual(restarted.facts(), through.facts());
  assert.deepEqual([...stored.values()], through.facts());
  assert.deepEqual(through.marks.at(-1), { revision: 3001, dateMs: 17 * 2999 });
  assert(writtenBytes < 3000 * 300, `${writtenBytes} bytes`);
});
