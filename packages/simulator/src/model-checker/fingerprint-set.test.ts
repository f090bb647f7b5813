import assert from 'node:assert/strict';
import test from 'node:test';
import { FingerprintSet } from './fingerprint-set.ts';

test('contains all added fingerprints, even after it has grown', () => {
  const set = new FingerprintSet(16);
  const count = 5_000;
  // The low halves are few, so that many share a slot.
  for (let index = 0; index < count; index++) assert.equal(set.add(index % 7, index), true);
  assert.equal(set.size, count);
  for (let index = 0; index < count; index++) assert.equal(set.add(index % 7, index), false);
  assert.equal(set.size, count);
});

test('zero is a valid fingerprint', () => {
  const set = new FingerprintSet(16);
  assert.equal(set.add(0, 0), true);
  assert.equal(set.add(0, 0), false);
  assert.equal(set.size, 1);
});
