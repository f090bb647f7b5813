import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compare, exists } from '../keys/compare.ts';
import { ReadSet } from './read-set.ts';

test('for a server that compares no count, a range must have no newer key, and each of its keys must exist', () => {
  const reads = new ReadSet();
  const range = reads.addRange({ key: Buffer.from('a'), rangeEnd: Buffer.from('z') });
  range.seen = range.whole;
  for (const key of ['b', 'c']) range.add({ key: Buffer.from(key), modRevision: 5 });
  const expected = [compare({ from: 'a', to: 'z' }, 'modRevision', '<', 8), exists('b'), exists('c')];
  const plain = (comparisons) =>
    comparisons.map(({ wire }) => ({ ...wire, key: [...wire.key], rangeEnd: [...wire.rangeEnd] }));
  assert.deepEqual(plain(reads.comparisons(7, false)), plain(expected));
});
