import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  CompactionRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  TxnRequest,
  type TxnResponse,
} from '@quorate/protocol';
import fc from 'fast-check';
import type { CommandBody } from '../commands/command.ts';
import { MemoryIndexFile } from '../engine/index-file.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { readAtOnce, type SlicedRead } from '../sliced-read.ts';
import { Store } from '../store.ts';
import { assertRefused } from '../testing/assert-refused.ts';
import { ModelStore } from '../testing/model/model-store.ts';
import { toStoreResult } from '../testing/model/store-protocol.ts';
import { deleteRequest, operation, rangeRequest, StoreDriver } from '../testing/store-driver.ts';

const runs = 5 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);
/** Enough for several blocks, and for an answer that takes several slices. */
const keys = 800;
const options = { checkpoint: { minRecords: 0, partMaxKeys: 300 } };

function keyOf(number: number): string {
  return String(number).padStart(4, '0');
}

function puts(first: number, count: number, stride: number): CommandBody {
  const success = Array.from({ length: count }, (_, at) =>
    operation.put(keyOf(first + at * stride), `${at}`),
  );
  return { $case: 'txn', txn: TxnRequest.create({ success }) };
}

const writes: fc.Arbitrary<CommandBody> = fc.oneof(
  fc.tuple(fc.nat(keys), fc.integer({ min: 1, max: 40 }), fc.constantFrom(1, 17)).map((run) => puts(...run)),
  fc.tuple(fc.nat(keys), fc.nat(80)).map(([first, length]) => ({
    $case: 'deleteRange' as const,
    deleteRange: deleteRequest(keyOf(first), keyOf(first + length)),
  })),
);

const steps = fc.record({
  upkeep: fc.constantFrom('none', 'none', 'compact', 'reopen'),
  age: fc.nat(5),
  start: fc.oneof(fc.constant(0), fc.nat(keys / 2)).map(keyOf),
  end: fc.oneof(
    fc.constant('\0'),
    fc.nat(keys).map((number) => keyOf(number + keys / 4)),
  ),
  limit: fc.constantFrom(0, 1, 20, 200),
  minModRevision: fc.constantFrom(0, 0, 0, 5),
  keysOnly: fc.constantFrom(false, false, true),
  meanwhile: fc.array(writes, { minLength: 2, maxLength: 2 }),
});

/** Calls `pause` between the slices. */
function complete<Result>(read: SlicedRead<Result>, pause: () => void): Result {
  for (let step = read.next(); ; step = read.next()) {
    if (step.done === true) return step.value;
    pause();
  }
}

test('ranges over several blocks agree with the model in both directions, whatever is written in their pauses', async () => {
  let pauses = 0;
  await fc.assert(
    fc.asyncProperty(fc.array(steps, { minLength: 10, maxLength: 10 }), async (history) => {
      const [engine, model] = [new MemoryEngine(new MemoryIndexFile()), new ModelStore()];
      let driver = new StoreDriver(Store.open(engine, options));
      const execute = (body: CommandBody): void => {
        driver.execute(body);
        model.execute(body);
      };
      for (let first = 0; first < 8; first++) execute(puts(first, keys / 8, 8));
      for (const { upkeep, age, start, end, meanwhile, ...rest } of history) {
        const revision = Math.max(model.compactedRevision, model.revision - age);
        if (upkeep === 'compact' && revision > model.compactedRevision) {
          execute({ $case: 'compaction', compaction: CompactionRequest.create({ revision }) });
          driver.store.removeCompacted(Infinity);
        } else if (upkeep === 'reopen') {
          await driver.store.close();
          driver = new StoreDriver(Store.open(engine, options));
        }
        const waiting = [...meanwhile];
        for (const sortOrder of [SortOrder.DESCEND, SortOrder.ASCEND]) {
          const request = rangeRequest(start, end, { ...rest, revision, sortOrder });
          const expected = model.range(request);
          const range = complete(driver.store.reads.range(request), () => {
            pauses += 1;
            waiting.splice(0, 1).forEach(execute);
          });
          assert.deepEqual(toStoreResult({ $case: 'range', range }), expected);
        }
        waiting.forEach(execute);
      }
      await driver.store.close();
    }),
    { numRuns: runs },
  );
  assert(pauses > 0, 'some reads paused');
});

/** A slice visits about 33,000 rows, so a transaction that reads these keys four times pauses within its last range. */
const manyKeys = 10_000;

const sortedReads = fc.record({
  age: fc.constantFrom(0, 0, 1, 3),
  isCompacting: fc.constantFrom(false, false, false, true),
  meanwhile: writes,
  fields: fc.record({
    sortTarget: fc.constantFrom(SortTarget.CREATE, SortTarget.MOD, SortTarget.VERSION),
    sortOrder: fc.constantFrom(SortOrder.NONE, SortOrder.ASCEND, SortOrder.DESCEND, SortOrder.DESCEND),
    limit: fc.constantFrom(1, 2, 2, 8, 8, 9),
    minModRevision: fc.constantFrom(0, 0, 5),
    maxCreateRevision: fc.constantFrom(0, 0, 0, 8),
    keysOnly: fc.boolean(),
  }),
});

test('the first keys by revision or version agree with the model on both paths, whatever happens in a pause', () => {
  const [driver, model] = [StoreDriver.withOptions({ transactionMaxOperations: 1000 }), new ModelStore()];
  const execute = (body: CommandBody): void => {
    driver.execute(body);
    model.execute(body);
  };
  const compact = (revision: number): void => {
    if (revision > model.compactedRevision)
      execute({ $case: 'compaction', compaction: CompactionRequest.create({ revision }) });
  };
  for (let first = 0; first < 10; first++) execute(puts(first, manyKeys / 10, 10));
  fc.assert(
    fc.property(sortedReads, ({ age, isCompacting, meanwhile, fields }) => {
      // The newest keys come first in the range and have the last rows. They move when the deleted keys are removed.
      execute(puts(-model.revision * 10, 4, 1));
      execute({ $case: 'deleteRange', deleteRange: deleteRequest('-', '.') });
      execute(puts(-model.revision * 10, 4, 1));
      compact(model.revision);
      for (let each = 0; each < age; each++) execute(puts(each, 40, 241));
      const options = { ...fields, revision: age === 0 ? 0 : model.revision - age };
      const range = operation.range('-', '\0', options);
      const assertAnswers = ({ responses }: TxnResponse, expected: unknown): void => {
        for (const { response } of responses) {
          assert(response?.$case === 'responseRange');
          assert.deepEqual(toStoreResult({ $case: 'range', range: response.responseRange }), expected);
        }
      };
      const request = rangeRequest('-', '\0', options);
      const before = model.range(request);
      // A command always sorts.
      assertAnswers(driver.txn({ success: [range] }), before);

      const read = driver.store.reads.transaction(TxnRequest.create({ success: Array(4).fill(range) }));
      assert.equal(read.next().done, false, 'the read pauses');
      execute(meanwhile);
      execute(puts(manyKeys - 20, 40, 1));
      if (isCompacting) compact(model.revision);
      driver.store.removeCompacted(Infinity);
      if (isCompacting && age > 0) assertRefused(() => readAtOnce(read), 'compacted');
      else assertAnswers(readAtOnce(read), isCompacting ? model.range(request) : before);
    }),
    // The runs share the store, which is costly to fill, so a failure cannot be shrunk.
    { numRuns: 4 * runs, endOnFailure: true },
  );
});
