import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Branches } from './branches.ts';

function checkerOf(...acknowledged: readonly string[]): { branches: Branches; found: string[] } {
  const found: string[] = [];
  const branches = new Branches(({ explanation }) => found.push(explanation));
  for (const key of acknowledged) {
    branches.propose(key);
    branches.acknowledge(key);
  }
  return { branches, found };
}

test('a timeline may branch, but a write follows two states only if leaders have made two entries for it', () => {
  const { branches, found } = checkerOf('a', 'b', 'c', 'd');
  branches.propose('d');
  branches.observe({ who: 'n1', keys: ['a', 'b', 'd'] });
  branches.observe({ who: 'n2', keys: ['a', 'c', 'd'] });
  assert.deepEqual(found, []);
  branches.observe({ who: 'n3', keys: ['a', 'b', 'c'] });
  assert.deepEqual(found, ['n3 has c after b, which is of another branch']);
});

test('a cluster returns to a branch only when a volume changes', () => {
  const { branches, found } = checkerOf('a', 'b');
  const read = (...keys: readonly string[]): readonly string[] =>
    branches.observeRead({ who: 'n1', keys }, branches.beginRead());
  assert.deepEqual(read('a'), ['b']);
  branches.changeVolumes();
  assert.deepEqual(read('b'), ['a']);
  assert.deepEqual(found, []);
  read('a');
  assert.deepEqual(found, ['n1 serves a, while the cluster also serves a branch without it']);
});

test('only the writes of a rival majority may be served after a read has lacked them', () => {
  const { branches, found } = checkerOf('a', 'b', 'c');
  const read = (...keys: readonly string[]): readonly string[] =>
    branches.observeRead({ who: 'n1', keys }, branches.beginRead(), (key) => key === 'b');
  assert.deepEqual(read('a'), ['b', 'c']);
  read('a', 'b');
  assert.deepEqual(found, []);
  read('a', 'b', 'c');
  assert.deepEqual(found, ['n1 serves c, while the cluster also serves a branch without it']);
});
