import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { expiryOf } from './expiry.ts';
import { decodeContent, encodeContent, flagsMax, plainContent } from './item.ts';

test('data without flags is stored as it is, and flags follow it as text', () => {
  const data = Buffer.from('hello');
  assert.equal(encodeContent(plainContent(data)), data);
  const marked = { data, flags: 2, isStale: true, isClaimed: false };
  assert.equal(Buffer.from(encodeContent(marked)).toString(), 'hello\0\nflags=2 stale');
});

test('content comes back as it was stored, also data that ends like a trailer', () => {
  const tail = fc.constantFrom('', '\0', '\0\nflags=1', '\0\nflags=7 stale claimed', '\0\nflags=4294967296');
  const data = fc.tuple(fc.string(), tail).map((parts) => Buffer.from(parts.join('')));
  const flags = fc.oneof(fc.constant(0), fc.integer({ min: 0, max: flagsMax }));
  const content = fc.record({ data, flags, isStale: fc.boolean(), isClaimed: fc.boolean() });
  fc.assert(
    fc.property(content, (stored) => {
      const found = decodeContent(encodeContent(stored));
      assert.deepEqual({ ...found, data: Buffer.from(found.data) }, { ...stored });
    }),
  );
});

test('times up to thirty days are relative, and longer ones are dates', () => {
  const month = 30 * 24 * 60 * 60;
  const nowMs = 1_800_000_000_000;
  assert.deepEqual(expiryOf(0, nowMs), { kind: 'never' });
  assert.deepEqual(expiryOf(-1, nowMs), { kind: 'at-once' });
  assert.deepEqual(expiryOf(month, nowMs), { kind: 'after', seconds: month });
  assert.deepEqual(expiryOf(month + 1, nowMs), { kind: 'at-once' }, 'a day in 1970');
  assert.deepEqual(expiryOf(1_800_000_060, nowMs), { kind: 'after', seconds: 60 });
});
