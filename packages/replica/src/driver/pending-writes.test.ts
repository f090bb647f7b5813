import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CommandResponse, StoreError } from '@quorate/kv';
import { toTerm } from '@quorate/raft';
import { type OrderedCall, PendingWrites } from './pending-writes.ts';
import { ReplicaError } from '../replica-error.ts';
import { ManualClock } from '../testing/manual-clock.ts';

const response = { $case: 'compaction' } as unknown as CommandResponse;
const data = new Uint8Array(10);

function pendingWrites(): PendingWrites {
  return new PendingWrites({ maxCount: 3, maxBytes: 100 }, new ManualClock());
}

async function codeOf(answer: Promise<unknown>): Promise<string> {
  try {
    await answer;
    return 'answered';
  } catch (error) {
    assert.ok(error instanceof ReplicaError);
    return error.code;
  }
}

test('a write is proposed once, and answered with its result', async () => {
  const writes = pendingWrites();
  const answer = writes.add(1, data, { deadlineMs: 100 });
  assert.deepEqual(writes.takeBatch(toTerm(2)), [{ id: 1, data }]);
  assert.deepEqual(writes.takeBatch(toTerm(2)), []);
  writes.settle(1, { ok: true, response });
  assert.equal(await answer, response);
  assert.equal(writes.size, 0);
});

test('a write that was never proposed has certainly no effect when its deadline passes', async () => {
  const writes = pendingWrites();
  const answer = writes.add(1, data, { deadlineMs: 100 });
  writes.expire(99);
  assert.equal(writes.size, 1);
  writes.expire(100);
  assert.equal(await codeOf(answer), 'no-leader');
});

test('the outcome of a proposed write is unknown when its deadline passes', async () => {
  const writes = pendingWrites();
  const answer = writes.add(1, data, { deadlineMs: 100 });
  writes.takeBatch(toTerm(2));
  writes.expire(100);
  assert.equal(await codeOf(answer), 'unknown-outcome');
});

test('a write of an earlier term that a later term does not contain is proposed again', async () => {
  const writes = pendingWrites();
  const answer = writes.add(1, data, { deadlineMs: 100 });
  writes.takeBatch(toTerm(2));
  writes.termApplied(toTerm(2));
  assert.deepEqual(writes.takeBatch(toTerm(3)), [], 'its own term may still commit it');
  writes.termApplied(toTerm(3));
  assert.deepEqual(writes.takeBatch(toTerm(3)), [{ id: 1, data }]);
  writes.settle(1, { ok: true, response });
  assert.equal(await answer, response);
});

test('a refused write waits for another leader; a refusal for lack of room is final', async () => {
  const writes = pendingWrites();
  const first = writes.add(1, data, { deadlineMs: 100 });
  const second = writes.add(2, data, { deadlineMs: 100 });
  writes.takeBatch(toTerm(2));
  writes.refuse(1, 'not-leader');
  writes.refuse(2, 'uncommitted-limit');
  assert.equal(await codeOf(second), 'overloaded');
  assert.deepEqual(writes.takeBatch(toTerm(3)), [{ id: 1, data }]);
  writes.settle(1, { ok: true, response });
  await first;
});

test('the number and size of writes are limited, and a cancelled one makes room', async () => {
  const writes = pendingWrites();
  assert.throws(() => writes.add(9, new Uint8Array(101), { deadlineMs: 1 }), { code: 'overloaded' });
  const abort = new AbortController();
  const answers = [1, 2, 3].map((id) => writes.add(id, data, { deadlineMs: 100, signal: abort.signal }));
  assert.throws(() => writes.add(4, data, { deadlineMs: 100 }), { code: 'overloaded' });
  abort.abort();
  for (const answer of answers) {
    assert.equal(await codeOf(answer), 'cancelled');
  }
  assert.equal(writes.hasWaiting, false, 'what was given up holds no memory');
  const expired = writes.add(6, data, { deadlineMs: 50 });
  writes.expire(50);
  assert.equal(await codeOf(expired), 'no-leader');
  assert.equal(writes.hasWaiting, false);
  const next = writes.add(5, data, { deadlineMs: 100 });
  assert.deepEqual(writes.takeBatch(toTerm(1)), [{ id: 5, data }], 'what was given up is not proposed');
  writes.settle(5, { ok: true, response });
  await next;
});

test('a stopping member answers each write with what is known of it', async () => {
  const writes = pendingWrites();
  const proposed = writes.add(1, data, { deadlineMs: 100 });
  writes.takeBatch(toTerm(2));
  const waiting = writes.add(2, data, { deadlineMs: 100 });
  writes.failAll('stopped', 'the member is stopping');
  assert.equal(await codeOf(proposed), 'unknown-outcome');
  assert.equal(await codeOf(waiting), 'stopped');
});

test('a write that a snapshot may contain has an unknown outcome, and others keep waiting', async () => {
  const writes = pendingWrites();
  const earlier = writes.add(1, data, { deadlineMs: 100 });
  writes.takeBatch(toTerm(2));
  const same = writes.add(2, data, { deadlineMs: 100 });
  writes.takeBatch(toTerm(3));
  const later = writes.add(3, data, { deadlineMs: 100 });
  writes.takeBatch(toTerm(4));
  writes.snapshotInstalled(toTerm(3));
  assert.deepEqual([await codeOf(earlier), await codeOf(same)], ['unknown-outcome', 'unknown-outcome']);
  writes.termApplied(toTerm(3));
  assert.deepEqual(writes.takeBatch(toTerm(4)), []);
  writes.settle(3, { ok: true, response });
  assert.equal(await later, response);
});

test('after a snapshot, a write of a session is proposed again, and stays uncertain until it is answered', async () => {
  const writes = new PendingWrites({ maxCount: 10, maxBytes: 100 }, new ManualClock());
  const session = { session: 1n, sequence: 1, firstIncomplete: 1, nonce: 1 };
  const answered = writes.add(1, data, { deadlineMs: 100, session });
  const late = writes.add(2, data, { deadlineMs: 100, session: { ...session, sequence: 2 } });
  writes.takeBatch(toTerm(3));
  writes.snapshotInstalled(toTerm(3));
  assert.equal(writes.takeBatch(toTerm(4)).length, 2);
  writes.settle(1, { ok: true, response });
  assert.equal(await answered, response);
  writes.refuse(2, 'no-leader');
  writes.expire(100);
  assert.equal(await codeOf(late), 'unknown-outcome');
});

test('after a snapshot, a refusal is certain only if it holds for every copy of the write', async () => {
  const session = { session: 1n, sequence: 1, firstIncomplete: 1, nonce: 1 };
  for (const [snapshotTerm, refusal, code] of [
    [3, 'session-expired', 'unknown-outcome'],
    [3, 'request-finished', 'unknown-outcome'],
    [3, 'out-of-order', 'unknown-outcome'],
    [3, 'too-many-answers', 'unknown-outcome'],
    [3, 'auth-revision-old', 'unknown-outcome'],
    [3, 'lease-not-found', 'lease-not-found'],
    [3, 'permission-denied', 'permission-denied'],
    [3, 'session-shared', 'session-shared'],
    [2, 'out-of-order', 'out-of-order'],
    [2, 'session-expired', 'session-expired'],
  ] as const) {
    const writes = pendingWrites();
    const answer = writes.add(1, data, { deadlineMs: 100, session });
    writes.takeBatch(toTerm(3));
    writes.snapshotInstalled(toTerm(snapshotTerm));
    writes.takeBatch(toTerm(3));
    writes.settle(1, { ok: false, error: new StoreError(refusal) });
    await assert.rejects(answer, { code });
  }
});

test('in an overload, a write is refused with those right behind it, and abandoned ones still count', async () => {
  const clock = new ManualClock();
  const writes = new PendingWrites({ maxCount: 1000, maxBytes: 100_000 }, clock);
  const [client, other] = [{}, {}];
  const gone = new AbortController();
  let sequence = 0;
  const isTaken = (timeoutMs: number, caller?: object): boolean => {
    const call = {
      deadlineMs: clock.monotonicMs() + timeoutMs,
      signal: gone.signal,
      ...(caller && { caller }),
    };
    try {
      void codeOf(writes.add((sequence += 1), data, call));
      return true;
    } catch (error) {
      assert(error instanceof ReplicaError && error.code === 'overloaded');
      return false;
    }
  };
  for (let count = 0; count < 100; count += 1) assert(isTaken(5000, client));
  writes.takeBatch(toTerm(1));
  for (let applied = 1; applied <= 20; applied += 1) {
    await clock.advance(100);
    writes.settle(applied, { ok: true, response });
  }
  assert.deepEqual([isTaken(5000, client), isTaken(60_000, client)], [false, false]);
  assert.deepEqual([isTaken(60_000, other), isTaken(5000)], [true, true], 'a patient client, and the member');
  await clock.settle();
  assert(isTaken(60_000, client), 'in the next turn');
  gone.abort();
  assert.equal(writes.size, 0);
  void codeOf(writes.add((sequence += 1), data, { deadlineMs: clock.monotonicMs() + 5000, caller: other }));
  assert(!isTaken(5000, client), 'behind the one write that shows whether they were lost');
  await clock.advance(11_000);
  writes.expire(clock.monotonicMs());
  assert(isTaken(5000, client), 'when the abandoned ones are taken for lost');
});

test('after a failover, writes close to their deadline are proposed only as others commit', async () => {
  for (const [nowMs, batches, withoutEffect] of [
    [700, [30, 0], 0],
    [900, [8, 8], 14],
  ] as const) {
    const writes = new PendingWrites({ maxCount: 100, maxBytes: 1000 }, new ManualClock());
    writes.expire(0);
    const codes = Array.from({ length: 30 }, async (_, at) =>
      codeOf(writes.add(at, data, { deadlineMs: 1000 })),
    );
    writes.takeBatch(toTerm(2));
    writes.expire(nowMs);
    writes.termApplied(toTerm(3));
    const first = writes.takeBatch(toTerm(3));
    assert.equal(writes.hasWaiting, false);
    writes.settle(0, { ok: true, response });
    assert.deepEqual([first.length, writes.takeBatch(toTerm(3)).length], batches);
    void writes.add(30, data, { deadlineMs: 2000 });
    writes.expire(1000);
    assert.equal(writes.hasWaiting, true);
    assert.equal((await Promise.all(codes)).filter((code) => code === 'no-leader').length, withoutEffect);
  }
});

const kib = 1024;

/** Writes that are numbered from 1 in their order of arrival. */
function numberedWrites() {
  const writes = new PendingWrites({ maxCount: 2000, maxBytes: 10_000 * kib }, new ManualClock());
  let sequence = 0;
  return {
    writes,
    add: (bytes: number, call: Partial<OrderedCall> = {}) =>
      codeOf(writes.add((sequence += 1), new Uint8Array(bytes), { deadlineMs: 100, ...call })),
    take: (term: number) => writes.takeBatch(toTerm(term)).map(({ id }) => id),
  };
}

test('writes that are refused or lost wait in their order of arrival', () => {
  const { writes, add, take } = numberedWrites();
  for (const bytes of [600 * kib, 600 * kib, 1]) void add(bytes);
  assert.deepEqual([take(2), take(2)], [[1], [2, 3]]);
  void add(1);
  writes.refuse(3, 'transferring');
  writes.termApplied(toTerm(3));
  assert.deepEqual([take(3), take(3)], [[1], [2, 3, 4]]);
});

test('the rest of a group waits for the batch that has its first part, and other writes do not', () => {
  const endings = {
    applied: [(writes) => writes.settle(1, { ok: true, response }), [2, 3]],
    overloaded: [(writes) => writes.refuse(1, 'uncommitted-limit'), [2, 3]],
    'in a snapshot': [(writes) => writes.snapshotInstalled(toTerm(2)), [2, 3]],
    'timed out': [(writes) => writes.expire(50), [2, 3]],
    refused: [(writes) => writes.refuse(1, 'transferring'), [1]],
    lost: [(writes) => writes.termApplied(toTerm(3)), [1]],
  } satisfies Record<string, [(writes: PendingWrites) => void, number[]]>;
  for (const [name, [end, next]] of Object.entries(endings)) {
    const { writes, add, take } = numberedWrites();
    const group = {};
    void add(1100 * kib, { group, deadlineMs: 50 });
    void add(1100 * kib, { group });
    void add(1, { group });
    void add(1, { group: {} });
    assert.deepEqual([take(2), take(3), writes.hasWaiting], [[1], [4], false], name);
    end(writes);
    assert.deepEqual(take(3), next, name);
  }
});

test('the rest of a group is proposed before writes that arrived while it was blocked', () => {
  const { writes, add, take } = numberedWrites();
  const group = {};
  void add(1, { group });
  assert.deepEqual(take(2), [1]);
  void add(1, { group });
  assert.deepEqual(take(2), []);
  void add(1, { group });
  void add(1);
  writes.settle(1, { ok: true, response });
  assert.deepEqual(take(2), [2, 3, 4]);
});

test('a full batch still takes the rest of a group that it has begun', () => {
  for (const [others, bytes] of [
    [1023, 1],
    [1, 400 * kib],
  ] as const) {
    const { add, take } = numberedWrites();
    const group = {};
    for (let count = 0; count < others; count += 1) void add(bytes);
    for (let count = 0; count < 3; count += 1) void add(bytes, { group });
    void add(bytes, { group: {} });
    assert.deepEqual([take(2).length, take(2).length], [others + 3, 1]);
  }
});

test('a write that joins its group later waits for all that are proposed, and is not proposed once it has failed', async () => {
  const { writes, add, take } = numberedWrites();
  const group = {};
  void add(1, { group });
  void add(1, { group });
  assert.deepEqual(take(2), [1, 2]);
  const impatient = add(1, { group, deadlineMs: 50 });
  void add(1, { group });
  assert.deepEqual(take(2), []);
  writes.expire(50);
  assert.equal(await impatient, 'no-leader');
  writes.settle(1, { ok: true, response });
  assert.deepEqual(take(2), []);
  writes.termApplied(toTerm(3));
  assert.deepEqual(take(3), [2, 4]);
});

test('a batch ends at the first write that it cannot take, although a later one would fit', () => {
  const large = numberedWrites();
  for (const bytes of [600 * kib, 600 * kib, 1]) void large.add(bytes);
  assert.deepEqual([large.take(2), large.take(2)], [[1], [2, 3]], 'a write that is too large');

  const guarded = numberedWrites();
  for (const call of [{}, { precondition: () => true }, {}]) void guarded.add(1, call);
  assert.deepEqual([guarded.take(2), guarded.take(2)], [[1], [2, 3]], 'a write with a precondition');

  const late = numberedWrites();
  late.writes.expire(0);
  for (let count = 0; count < 9; count += 1) void late.add(1);
  late.take(2);
  late.writes.expire(90);
  late.writes.termApplied(toTerm(3));
  void late.add(1, { deadlineMs: 1000 });
  assert.deepEqual(late.take(3), [1, 2, 3, 4, 5, 6, 7, 8], 'a late write beyond the allowance');
});
