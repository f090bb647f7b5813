import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { QuorateError } from '@quorate/client';
import { KeyBatcher, waitingMax } from './key-batcher.ts';

test('a commit with an unknown outcome fails only its own requests, and is not retried', async () => {
  const batches: (readonly number[])[] = [];
  const first = Promise.withResolvers<number[]>();
  const batcher = new KeyBatcher<number, number>(async (requests) =>
    batches.push(requests) === 1 ? first.promise : [...requests],
  );
  const failed = [1, 2].map(async (n) => assert.rejects(batcher.add('a', n), { code: 'unknown-outcome' }));
  await nextIteration();
  const later = [3, 4].map(async (n) => batcher.add('a', n));
  assert.equal(await batcher.add('b', 5), 5);
  first.reject(new QuorateError('unknown-outcome', 'no answer'));
  await Promise.all(failed);
  assert.deepEqual(await Promise.all(later), [3, 4]);
  assert.deepEqual(batches, [[1, 2], [5], [3, 4]]);
});

test('a full backlog refuses requests for its own key, until it has been committed', async () => {
  const batcher = new KeyBatcher<number, number>(async (requests) => [...requests]);
  const admitted = Array.from({ length: waitingMax }, (_, n) => batcher.add('a', n));
  const refused = assert.rejects(batcher.add('a', 0), { code: 'client-overloaded' });
  assert.equal(await batcher.add('b', 1), 1);
  await refused;
  assert.ok((await Promise.all(admitted)).every((result, n) => result === n));
  assert.equal(await batcher.add('a', 2), 2);
});

test('a key keeps nothing after its last batch', async () => {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  const batcher = new KeyBatcher<number, object>(async (requests) => requests.map(() => ({})));
  const result = new WeakRef(await batcher.add('a', 1));
  await nextIteration();
  collectGarbage();
  assert.equal(result.deref(), undefined);
  await batcher.add('a', 2);
});
