import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import fc from 'fast-check';
import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  type SessionStamp,
  TxnRequest,
} from '@quorate/protocol';
import type { CommandBody } from '../commands/command.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { SqliteEngine } from '../engine/sqlite-engine.ts';
import { readAtOnce } from '../sliced-read.ts';
import { Store } from '../store.ts';
import { StoreError } from '../store-error.ts';
import { assertRefused } from '../testing/assert-refused.ts';
import { withDirectory } from '../testing/engine-contract.ts';
import { asSource, noPause } from '../testing/snapshot-source.ts';
import { operation, putRequest, rangeRequest, StoreDriver } from '../testing/store-driver.ts';
import { refusalsOfOneCopy } from './session-table.ts';

const idleMs = 1_000;

function open(id = 7n): CommandBody {
  return { $case: 'openSession', openSession: { id, idleMs } };
}

function advanceTo(toMs: number, term = 1): CommandBody {
  return { $case: 'advanceSessionClock', advanceSessionClock: { term, toMs } };
}

function stamp(sequence: number, firstIncomplete = 1, nonce = 1): SessionStamp {
  return { session: 7n, sequence, firstIncomplete, nonce };
}

const put = (value: string, prevKv = false): CommandBody => ({
  $case: 'put',
  put: putRequest('a', value, { prevKv }),
});

/** A driver with an open session. */
function withSession(): StoreDriver {
  const driver = new StoreDriver();
  driver.apply(open());
  return driver;
}

test('a session that ends under the alarm NOSPACE frees its space without another write', () =>
  withDirectory(async (directory) => {
    const store = Store.open(SqliteEngine.open({ directory }));
    const driver = new StoreDriver(store);
    driver.apply(open());
    driver.put('a', 'x'.repeat(60_000));
    driver.apply(put('', true), stamp(1));
    driver.apply({
      $case: 'alarm',
      alarm: { action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID: 1n },
    });
    await store.sync();
    while (store.tidy());
    const fullBytes = store.sizeInUseBytes;
    driver.apply(advanceTo(1));
    driver.apply(advanceTo(1 + idleMs));
    store.tidy();
    const freedBytes = fullBytes - store.sizeInUseBytes;
    await store.close();
    assert.ok(freedBytes > 40_000, `${freedBytes} bytes are freed`);
  }));

describe('a write that is retried', () => {
  test('is executed once and gets its first answer, also after other writes', () => {
    const driver = withSession();
    driver.put('a', 'old');
    const first = driver.apply(put('new', true), stamp(1));
    driver.put('a', 'newer');
    assert.deepEqual(driver.apply(put('new', true), stamp(1)), first);
    assert.equal(driver.value('a'), 'newer');
    assert.equal(driver.store.revision, 4);
  });

  test('gets its first refusal, although it could be executed now', () => {
    const driver = withSession();
    const keepValue: CommandBody = { $case: 'put', put: putRequest('a', '', { ignoreValue: true }) };
    assertRefused(() => driver.apply(keepValue, stamp(1)), 'key-not-found');
    driver.put('a', 'here');
    assertRefused(() => driver.apply(keepValue, stamp(1)), 'key-not-found');
    assert.equal(driver.get('a').version, 1);
  });

  test('is recognized by a store that was opened again, or that has installed a snapshot', async () => {
    const engine = new MemoryEngine();
    const driver = new StoreDriver(Store.open(engine));
    driver.apply(open());
    const first = driver.apply(put('x', true), stamp(1));
    const snapshot = driver.store.openSnapshot();
    const copy = Store.open(new MemoryEngine());
    await copy.install(asSource(snapshot.chunks()), noPause);
    snapshot.close();
    await driver.store.close();
    const reopened = Store.open(engine);
    assert.equal(reopened.digest(), copy.digest());
    for (const store of [reopened, copy]) {
      const again = new StoreDriver(store);
      assert.deepEqual(again.apply(put('x', true), stamp(1)), first);
      assert.equal(store.revision, 2);
    }
  });

  test('keeps no more memory than its answer takes, although a list was read before', () =>
    withDirectory(async (directory) => {
      const driver = new StoreDriver(Store.open(SqliteEngine.open({ directory }), { commitMaxEntries: 1 }));
      driver.apply(open());
      for (let count = 0; count < 30; count += 1) driver.put(`k${count}`, 'x'.repeat(1_000));
      readAtOnce(driver.store.reads.range(rangeRequest('k', 'l')));
      const txn = TxnRequest.create({ success: [operation.range('k', 'l'), operation.put('a', '1')] });
      const response = driver.apply({ $case: 'txn', txn }, stamp(1));
      assert.ok(response.$case === 'txn');
      const [read] = response.txn.responses;
      assert.ok(read?.response?.$case === 'responseRange');
      const { kvs } = read.response.responseRange;
      assert.equal(kvs.length, 30);
      assert.deepEqual(new Set(kvs.map(({ value }) => value.buffer.byteLength)), new Set([1_000]));
      await driver.store.close();
    }));

  test('is refused after the client has given it up', () => {
    const driver = withSession();
    driver.apply(put('one'), stamp(1));
    driver.apply(put('three'), stamp(3, 3));
    assertRefused(() => driver.apply(put('one'), stamp(1)), 'request-finished');
    assertRefused(() => driver.apply(put('two'), stamp(2)), 'request-finished');
    assert.equal(driver.value('a'), 'three');
  });

  test('cannot be taken for the write of another client with the same session', () => {
    const driver = withSession();
    driver.apply(put('mine'), stamp(1));
    assertRefused(() => driver.apply(put('theirs'), stamp(1, 1, 2)), 'session-shared');
    assert.equal(driver.value('a'), 'mine');
  });

  test('is executed once even if its answer is too large to be kept', () => {
    const driver = withSession();
    driver.put('a', 'x'.repeat(100_000));
    const first = driver.apply(put('new', true), stamp(1));
    assert.equal(first.$case === 'put' && first.put.prevKv?.value.length, 100_000);
    assertRefused(() => driver.apply(put('new', true), stamp(1)), 'answer-lost');
    assert.equal(driver.get('a').version, 2);
  });
});

describe('a batch', () => {
  test('executes each write by itself, at its own revision and once', () => {
    const driver = withSession();
    const writes = [
      {
        author: undefined,
        session: stamp(1),
        operation: { $case: 'put', put: putRequest('a', '1') } as const,
      },
      {
        author: undefined,
        session: stamp(2),
        operation: { $case: 'put', put: putRequest('b', '', { ignoreValue: true }) } as const,
      },
      {
        author: undefined,
        session: stamp(3),
        operation: { $case: 'put', put: putRequest('a', '3') } as const,
      },
      {
        author: undefined,
        session: stamp(1),
        operation: { $case: 'put', put: putRequest('a', '1') } as const,
      },
    ];
    const response = driver.apply({ $case: 'writeBatch', writeBatch: { writes, isAcknowledged: false } });
    assert(response.$case === 'writeBatch');
    const ends = response.outcomes.map((outcome) =>
      outcome.ok && outcome.response.$case === 'put' ? outcome.response.put.header?.revision : outcome,
    );
    assert.equal(ends[0], 2);
    assert.equal(ends[2], 3);
    assert.equal(ends[3], 2);
    assert.equal(response.outcomes[1]?.ok, false);
    assert.equal(driver.value('a'), '3');
  });
});

describe('a session', () => {
  test('ends when it was not used for its idle time, and its writes are refused', () => {
    const driver = withSession();
    driver.apply(advanceTo(5_000)); // The session was opened after the clock had last moved.
    driver.apply(advanceTo(5_999));
    driver.apply(put('in time'), stamp(1));
    driver.apply(advanceTo(6_500));
    driver.apply(advanceTo(7_499));
    assert(driver.store.sessions.has(7n));
    driver.apply(advanceTo(7_500));
    assertRefused(() => driver.apply(put('late'), stamp(2)), 'session-expired');
    assert.equal(driver.value('a'), 'in time');
  });

  test('does not end by the clock of a deposed leader', () => {
    const driver = withSession();
    driver.apply(advanceTo(5_000));
    driver.apply(advanceTo(99_000, 2));
    assert(driver.store.sessions.has(7n));
  });

  test('ends when it is closed, and its id can be used again', () => {
    const driver = withSession();
    assertRefused(() => driver.apply(open()), 'session-exists');
    driver.apply(put('x'), stamp(1));
    driver.apply({ $case: 'closeSession', closeSession: { id: 7n } });
    assertRefused(() => driver.apply(put('x'), stamp(1)), 'session-expired');
    driver.apply(open());
    driver.apply(put('y'), stamp(1));
    assert.equal(driver.value('a'), 'y');
  });

  test('keeps a limited number of answers', () => {
    const driver = withSession();
    assertRefused(() => driver.apply(put('far'), stamp(20_000)), 'too-many-answers');
    driver.apply(put('near'), stamp(20_000, 19_000));
    assert.equal(driver.value('a'), 'near');
  });

  test('goes on from any sequence, however far ahead, without counting up to it', () => {
    const driver = withSession();
    driver.apply(put('first'), stamp(1));
    driver.apply(put('far'), stamp(2 ** 50, 2 ** 50));
    assertRefused(() => driver.apply(put('first'), stamp(1)), 'request-finished');
    assert.equal(driver.value('a'), 'far');
  });

  test('can hold a command whose answer nobody repeats', async () => {
    const driver = withSession();
    driver.apply(open(8n), stamp(1));
    await driver.store.sync();
    assert(driver.store.sessions.has(8n));
  });
});

test('a transaction in a session keeps what it has read', () => {
  const driver = withSession();
  driver.put('a', 'old');
  const txn: CommandBody = {
    $case: 'txn',
    txn: { compare: [], success: [operation.range('a'), operation.put('a', 'new')], failure: [] },
  };
  const first = driver.apply(txn, stamp(1));
  assert.deepEqual(driver.apply(txn, stamp(1)), first);
  assert.equal(driver.get('a').version, 2);
});

test('no copy of a write takes effect if one of them gets a refusal that is not listed as that of one copy', () => {
  const copy = fc.record({
    sequence: fc.constantFrom(1, 2, 3, 4, 16_387),
    firstIncomplete: fc.constantFrom(1, 1, 1, 2, 4),
    nonce: fc.constantFrom(1, 1, 1, 2),
  });
  const seen = new Set();
  const property = fc.property(
    fc.array(fc.oneof({ weight: 20, arbitrary: copy }, fc.constant(null)), { minLength: 8 }),
    (copies) => {
      const driver = withSession();
      const [executed, refusedForGood] = [new Set(), new Set()];
      for (const each of copies) {
        if (each === null) {
          driver.apply({ $case: 'closeSession', closeSession: { id: 7n } });
          continue;
        }
        const { sequence, firstIncomplete, nonce } = each;
        const write = `${sequence} ${nonce}`;
        // The third write follows the first, and the second needs the key that the others make.
        const predecessors = sequence === 3 ? { sequences: [1] } : undefined;
        const request = putRequest('a', write, { ignoreLease: sequence === 2 });
        try {
          driver.apply(
            { $case: 'put', put: request },
            { ...stamp(sequence, firstIncomplete, nonce), predecessors },
          );
          executed.add(write);
        } catch (error) {
          if (!(error instanceof StoreError)) throw error;
          seen.add(error.code);
          if (!refusalsOfOneCopy.has(error.code)) refusedForGood.add(write);
        }
      }
      assert.deepEqual([...executed.intersection(refusedForGood)], []);
    },
  );
  fc.assert(property, { seed: 1, numRuns: 150 });
  assert.deepEqual(
    seen,
    new Set([
      'key-not-found',
      'out-of-order',
      'request-finished',
      'session-expired',
      'session-shared',
      'too-many-answers',
    ]),
  );
});
