import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { type CommandBody, StoreError } from '@quorate/kv';
import { PutManyRequest, PutRequest } from '@quorate/protocol';
import { PredecessorGate, predecessorWaitMs } from './predecessor-gate.ts';

const put: CommandBody = { $case: 'put', put: PutRequest.create({}) };

/** A gate before a queue, which `propose` passes as the driver does. Only the session 7 exists. */
function start() {
  const finished = new Set<number>();
  const sessions = {
    has: (id: bigint) => id === 7n,
    isFinished: (_: bigint, each: number) => finished.has(each),
  };
  const store = {
    isInstalling: false,
    get sessions() {
      if (this.isInstalling) throw new StoreError('installing');
      return sessions;
    },
  };
  const gate = new PredecessorGate({
    store,
    clock: { monotonicMs: () => 0 },
  });
  const queue = new Map<number, PromiseWithResolvers<void>>();
  const propose = async (sequence: number, sequences: number[], { session = 7n, body = put } = {}) => {
    const stamp = { session, sequence, firstIncomplete: 1, nonce: 0, predecessors: { sequences } };
    const call = { deadlineMs: Infinity, session: body === put ? stamp : undefined };
    for (let wait = gate.orders(body, call); wait !== null; wait = gate.orders(body, call)) await wait;
    const answer = Promise.withResolvers<void>();
    queue.set(sequence, answer);
    gate.queued(body, call, answer.promise);
  };
  return { gate, store, finished, queue, propose };
}

test('writes that have overtaken their predecessors are proposed behind them', async () => {
  const { queue, propose } = start();
  const putMany = PutManyRequest.create({
    session: 7n,
    firstIncomplete: 1,
    sequences: [3, 4],
    predecessors: { sequences: [2, 3] },
  });
  const body = { $case: 'putMany', putMany } as const;
  await Promise.all([
    propose(6, [4, 5]),
    propose(3, [], { body }),
    propose(2, [1]),
    propose(5, []),
    propose(1, []),
  ]);
  assert.deepEqual([...queue.keys()], [5, 1, 2, 3, 6]);
});

test('a write is refused if its predecessor does not come, and goes on if that came through another member', async () => {
  const { gate, finished, queue, propose } = start();
  const refused = assert.rejects(propose(3, [1]), { code: 'out-of-order' });
  const passed = propose(4, [2]);
  finished.add(2);
  gate.ticked(predecessorWaitMs - 1);
  await passed;
  gate.ticked(predecessorWaitMs);
  await refused;
  assert.deepEqual([...queue.keys()], [4]);
});

test('writes go on waiting while the member installs a snapshot, and no longer than usual', async () => {
  const { gate, store, finished, queue, propose } = start();
  const passed = propose(2, [1]);
  store.isInstalling = true;
  gate.ticked(1);
  store.isInstalling = false;
  finished.add(1);
  gate.ticked(2);
  await passed;
  const refused = assert.rejects(propose(4, [3]), { code: 'out-of-order' });
  store.isInstalling = true;
  gate.ticked(predecessorWaitMs);
  await refused;
  assert.deepEqual([...queue.keys()], [2]);
});

test('a predecessor that has left the queue without being executed is missing again', async () => {
  const { queue, propose } = start();
  await propose(1, []);
  queue.get(1)?.reject(new Error('overloaded'));
  queue.delete(1);
  await nextIteration();
  await Promise.all([propose(2, [1]), propose(1, [])]);
  assert.deepEqual([...queue.keys()], [1, 2]);
});

test('a write of a session that has ended does not wait', async () => {
  const { queue, propose } = start();
  await propose(2, [1], { session: 8n });
  assert.deepEqual([...queue.keys()], [2]);
});
