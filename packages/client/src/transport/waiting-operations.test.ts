import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OperationMethod } from '@quorate/protocol';
import fc from 'fast-check';
import { WaitingOperation, WaitingOperations } from './waiting-operations.ts';

function operationUntil(endMs: number): WaitingOperation {
  const attempt = {
    path: '/',
    body: new Uint8Array(0),
    timeoutMs: 1000,
    signal: undefined,
    session: null,
    operation: OperationMethod.PUT,
  };
  return new WaitingOperation(attempt, endMs, () => undefined);
}

test('operations are found until they are taken, like in a map', () => {
  const step = fc.oneof(
    { weight: 3, arbitrary: fc.constant('add' as const) },
    { weight: 3, arbitrary: fc.nat(5000) },
  );
  fc.assert(
    fc.property(fc.array(step, { maxLength: 6000, size: 'max' }), (steps) => {
      const waiting = new WaitingOperations();
      const model = new Map<number, WaitingOperation>();
      for (const [number, each] of steps.entries()) {
        if (each === 'add') {
          const operation = operationUntil(number);
          model.set(waiting.add(operation), operation);
        } else {
          assert.equal(waiting.take(each), model.get(each) ?? null);
          model.delete(each);
        }
        assert.equal(waiting.size, model.size);
      }
      const ends = [...model.values()].map(({ endMs }) => endMs);
      assert.equal(waiting.nextEndMs, Math.min(Infinity, ...ends));
      const late = [...model].filter(([, { endMs }]) => endMs <= 100).map(([id]) => id);
      assert.deepEqual(waiting.late(100), late);
      assert.deepEqual(waiting.takeAll(), [...model.values()]);
      assert.equal(waiting.size, 0);
    }),
    { numRuns: 50 },
  );
});

test('an operation that waits for longer than thousands after it is still found', () => {
  const waiting = new WaitingOperations();
  const slow = operationUntil(1);
  const slowId = waiting.add(slow);
  for (let count = 0; count < 5000; count += 1) waiting.take(waiting.add(operationUntil(2)));
  assert.equal(waiting.take(slowId), slow);
  const next = waiting.add(slow);
  assert.equal(next, 5002);
  assert.equal(waiting.take(next), slow);
});
