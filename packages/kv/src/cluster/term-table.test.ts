import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType } from '@quorate/protocol';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { Store } from '../store.ts';
import { assertRefused } from '../testing/assert-refused.ts';
import { StoreDriver } from '../testing/store-driver.ts';
import { hasStaleReport, lineageOf, standingStaleReports } from './cluster-tables-of.ts';
import { extendLineage, termStartsMax } from './term-table.ts';

const start = (term: number) => ({ id: BigInt(term), term, index: term });

test('the starts of terms are stored with the revision before them', async () => {
  const engine = new MemoryEngine();
  const driver = new StoreDriver(Store.open(engine));
  driver.execute({ $case: 'startTerm', startTerm: start(2) });
  driver.put('a');
  driver.execute({ $case: 'startTerm', startTerm: start(3) });
  await driver.store.close();
  assert.deepEqual(lineageOf(Store.open(engine)), {
    starts: [
      { ...start(2), revision: 1 },
      { ...start(3), revision: 2 },
    ],
    isPartial: false,
  });
});

test('a full lineage forgets its oldest start, and says so', () => {
  const starts = Array.from({ length: termStartsMax }, (_, at) => start(at + 1));
  const full = extendLineage({ starts: starts.slice(0, -1), isPartial: false }, starts.at(-1));
  assert.deepEqual(full, { starts, isPartial: false });
  assert.deepEqual(extendLineage(full, start(5000)), {
    starts: [...starts.slice(1), start(5000)],
    isPartial: true,
  });
});

test('only a new report raises the alarm STALE', async () => {
  const engine = new MemoryEngine();
  const first = new StoreDriver(Store.open(engine));
  const alarm = (action) => ({ $case: 'alarm', alarm: { action, alarm: AlarmType.STALE, memberID: 3n } });
  const reportStale = { id: 'one', memberId: 3n, description: 'why' };
  assertRefused(() => first.execute(alarm(AlarmAction.ACTIVATE)), 'invalid-alarm');
  first.execute({ $case: 'reportStale', reportStale });
  assert.deepEqual(standingStaleReports(first.store), [reportStale]);
  first.execute(alarm(AlarmAction.DEACTIVATE));
  await first.store.close();

  const second = new StoreDriver(Store.open(engine));
  assert(hasStaleReport(second.store, 'one'));
  second.execute({ $case: 'reportStale', reportStale });
  assert.deepEqual(second.store.alarms(), []);
  second.execute({ $case: 'reportStale', reportStale: { ...reportStale, id: 'two' } });
  assert.deepEqual(
    standingStaleReports(second.store).map(({ id }) => id),
    ['two'],
  );
});
