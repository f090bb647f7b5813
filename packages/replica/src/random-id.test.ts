import assert from 'node:assert/strict';
import { test } from 'node:test';
import { idAfter } from './random-id.ts';

test('ids of leases rise from a random start, and begin anew before they would be negative as signed numbers', () => {
  const random = { integer: () => 4 };
  const first = 10n ** 16n + (4n << 32n) + 5n;
  assert.equal(idAfter(null, random), first);
  assert.equal(idAfter(first, random), first + 5n);
  assert.equal(idAfter(2n ** 63n - 6n, random), 2n ** 63n - 1n);
  assert.equal(idAfter(2n ** 63n - 5n, random), first);
});
