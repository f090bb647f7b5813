import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Compare, holdMsFor, PutRequest } from '@quorate/protocol';
import { ManualClock } from '../testing/manual-clock.ts';
import { holdMaxMs, queuedMax, TransactionTurns } from './transaction-turns.ts';

/** `compared` has keys, and ranges as `from-to`. */
function transaction(id: number, compared: string[], written: string[], holdMs = 100) {
  return {
    compare: compared.map((each) => {
      const [key, rangeEnd = ''] = each.split('-');
      return Compare.create({ key: Buffer.from(key), rangeEnd: Buffer.from(rangeEnd) });
    }),
    success: written.map((key) => ({
      request: { $case: 'requestPut', requestPut: PutRequest.create({ key: Buffer.from(key) }) },
    })),
    failure: [],
    turn: { id, holdMs, yields: false },
  };
}

function start() {
  const clock = new ManualClock();
  const turns = new TransactionTurns(clock);
  const woken: number[] = [];
  const apply = (txn, succeeded = false): void => {
    const outcome = { ok: true, response: { $case: 'txn', txn: { succeeded } } };
    turns.applied({ results: [{ command: { body: { $case: 'txn', txn } }, outcome }] });
  };
  const fail = (txn, deadlineMs = 60_000): void => {
    apply(txn);
    void turns
      .wait(txn.turn.id, { deadlineMs: clock.monotonicMs() + deadlineMs })
      .then(() => woken.push(txn.turn.id));
  };
  const after = async (ms: number): Promise<number[]> => clock.advance(ms).then(() => woken.splice(0));
  return { turns, apply, fail, after };
}

test('a transaction yields to those in the queue that it could make fail, or that could make it fail', () => {
  const { turns, apply } = start();
  apply(transaction(1, ['a', 'm-p'], ['x']));
  const yields = (...parts): boolean => turns.mustYield(transaction(2, ...parts));
  assert.deepEqual(
    [yields([], ['a']), yields([], ['n']), yields(['x'], []), yields(['w-y'], [])],
    [true, true, true, true],
  );
  assert.deepEqual([yields(['a', 'm-p'], ['p', 'x']), yields([], ['a'], 0)], [false, false]);
});

test('turns follow the order of the log, and end with a commit or with their time', async () => {
  const { apply, fail, after } = start();
  for (const id of [1, 2, 3, 4]) fail(transaction(id, ['k'], ['k'], id === 3 ? 1e9 : 100));
  fail(transaction(5, ['other'], ['other']));
  assert.deepEqual(await after(1), [1, 5]);
  apply(transaction(2, ['k'], ['k']));
  apply(transaction(1, ['k'], ['k'], 0), true);
  assert.deepEqual(
    [await after(99), await after(2), await after(holdMaxMs - 2), await after(2)],
    [[2], [3], [], [4]],
  );
});

test('a wait ends at its deadline, when the transaction leaves, and when the member stops', async () => {
  const { turns, apply, fail, after } = start();
  for (const id of [1, 2, 3, 4]) fail(transaction(id, ['k'], ['k']), id === 2 ? 10 : 60_000);
  assert.deepEqual(await after(11), [1, 2]);
  apply(transaction(3, [], [], 0), true);
  assert.deepEqual(await after(1), [3]);
  turns.stop();
  assert.deepEqual([await after(1), turns.has(4)], [[4], false]);
});

test('a full queue takes nobody, and nobody yields to it', () => {
  for (const [key, room] of [
    ['k', queuedMax],
    ['k'.repeat(100_000), 2],
  ]) {
    const { turns, apply } = start();
    for (let id = 1; id <= room + 1; id += 1) apply(transaction(id, [key], [key]));
    assert.deepEqual(
      [turns.has(room), turns.has(room + 1), turns.mustYield(transaction(0, [key], [key]))],
      [true, false, false],
    );
  }
});

for (const [quickOnes, periods] of [
  ['keep coming', 4],
  ['stop', 1],
]) {
  test(`after a slow turn that held up a quick one, slow ones wait for ${periods} times as long if quick ones ${quickOnes}`, async () => {
    const { turns, apply, fail, after } = start();
    const [slow, quick] = [1_600, 1].map((runMs) => (id) => transaction(id, ['k'], ['k'], holdMsFor(runMs)));
    for (const txn of [slow(1), slow(2), quick(3)]) fail(txn);
    for (const txn of [slow(1), quick(3)]) apply(txn, true);
    fail(slow(4));
    assert.deepEqual(await after(0), [1, 3]);
    for (let period = 0; period < periods; period += 1) {
      assert.equal(turns.mustYield(quick(5)), false);
      if (periods > 1) apply(quick(5), true);
      assert.deepEqual(await after(1_600), []);
    }
    assert.deepEqual([turns.mustYield(quick(5)), await after(100)], [true, [2]]);
    apply(slow(2), true);
    assert.deepEqual(await after(0), [4], 'slow ones alone have all the time');
  });
}

function reserving(id: number, nextId: number) {
  const txn = transaction(id, ['k'], ['k']);
  return { ...txn, turn: { ...txn.turn, nextId } };
}

test('a success reserves a place behind the others, but a failure or a duplicate does not', () => {
  const { turns, apply } = start();
  for (const id of [1, 2, 1]) apply(reserving(id, 3));
  assert.equal(turns.has(3), false);
  apply(reserving(1, 3), true);
  assert.deepEqual([turns.isWaiting(2), turns.isWaiting(3)], [false, true]);
  assert.deepEqual([turns.hasFailed(2), turns.hasFailed(3)], [true, false]);
  apply(transaction(3, [], [], 0), true);
  apply(reserving(1, 3), true);
  assert.equal(turns.has(3), false);
});

test('a slow function in a reserved place is followed by a cooldown', () => {
  const { turns, apply } = start();
  const slow = (id) => transaction(id, ['k'], ['k'], holdMsFor(200));
  for (const succeeded of [false, true]) apply(reserving(1, 2), succeeded);
  apply(transaction(3, ['k'], ['k']));
  apply(slow(2), true);
  apply(transaction(3, ['k'], ['k']), true);
  apply(slow(4));
  assert.equal(turns.isWaiting(4), true);
});
