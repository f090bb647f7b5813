import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isOwnershipLease, ownershipLeaseId } from '@quorate/protocol';
import { idAfter } from './random-id.ts';

test('ids of leases rise from a random start, and begin anew before they would be negative as signed numbers', () => {
  const random = { integer: () => 4 };
  const first = 10n ** 16n + (4n << 32n) + 5n;
  assert.equal(idAfter(null, random), first);
  assert.equal(idAfter(first, random), first + 5n);
  assert.equal(idAfter(2n ** 63n - 6n, random), 2n ** 63n - 1n);
  assert.equal(idAfter(2n ** 63n - 5n, random), first);
});

test('a member chooses no id that is reserved for ownership leases', () => {
  const first = ownershipLeaseId(0n);
  assert.equal(idAfter(first - 1n, { integer: () => 0 }), first + 2n ** 40n);
  const intoRange = { integer: (bound: number) => (bound === 2 ** 31 ? Number(first >> 32n) : 0) };
  assert.equal(idAfter(null, intoRange), first + 2n ** 40n + 1n);
  const edges = [first - 1n, first, ownershipLeaseId(2n ** 64n - 1n), first + 2n ** 40n];
  assert.deepEqual(edges.map(isOwnershipLease), [false, true, true, false]);
});
