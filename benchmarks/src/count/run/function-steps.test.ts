import assert from 'node:assert/strict';
import { test } from 'node:test';
import { perOperation, stableName, stepsOf } from './function-steps.ts';

function range(startOffset: number, endOffset: number, count: number) {
  return { startOffset, endOffset, count };
}

test('a call is a step, and a branch is none', () => {
  assert.equal(stepsOf([range(0, 100, 10), range(10, 20, 3), range(20, 30, 0)]), 10);
});

test('the further iterations of a loop count once, whatever branches it has', () => {
  assert.equal(stepsOf([range(0, 100, 10), range(10, 90, 50), range(20, 30, 40)]), 50);
});

test('loops inside and after each other all count', () => {
  assert.equal(stepsOf([range(0, 100, 1), range(10, 50, 5), range(20, 50, 25), range(50, 70, 4)]), 28);
});

test('a generator that was called before the counting has the iterations of its loop', () => {
  assert.equal(stepsOf([range(0, 100, 0), range(10, 90, 7)]), 7);
});

test('a name has no folder and no suffix of the bundler', () => {
  assert.equal(stableName('../../x/packages/kv/src/apply/write.ts', 'put$2'), 'kv/write.ts:put');
  assert.equal(stableName('../packages/kv/src/store.ts', 'get revision'), 'kv/store.ts:get-revision');
  assert.equal(stableName('../packages/kv/node_modules/pino/lib/tools.js', ''), 'pino/tools.js:(anonymous)');
  assert.equal(stableName('bundler', 'get'), 'bundler:get');
});

test('a function that is too small to name is still in the total', () => {
  const sums = new Map(Object.entries({ large: 100, small: 4 }));
  assert.deepEqual(perOperation(sums, 10), { total: 10.4, functions: { large: 10 } });
});
