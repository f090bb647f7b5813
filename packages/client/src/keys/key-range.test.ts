import assert from 'node:assert/strict';
import test from 'node:test';
import fc from 'fast-check';
import { afterPrefix, fromWireRange, nextKey, toWireRange } from './key-range.ts';

const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);

test('a single key has no end', () => {
  assert.deepEqual(toWireRange({ key: 'a' }), { key: bytes(97), rangeEnd: bytes() });
});

test('the end of a prefix increments its last byte below 0xff', () => {
  assert.deepEqual(toWireRange({ prefix: 'ab' }), { key: bytes(97, 98), rangeEnd: bytes(97, 99) });
  assert.deepEqual(afterPrefix(bytes(1, 0xff, 0xff)), bytes(2));
  assert.deepEqual(afterPrefix(bytes(0xff, 0xff)), bytes(0), 'no end');
});

test('the end of a prefix does not change the prefix, even if it is a Buffer', () => {
  const prefix = Buffer.from('ab');
  assert.deepEqual(toWireRange({ prefix }).rangeEnd, bytes(97, 99));
  assert.equal(prefix.toString(), 'ab');
});

test('an empty prefix and an empty start mean every key', () => {
  assert.deepEqual(toWireRange({ prefix: '' }), { key: bytes(0), rangeEnd: bytes(0) });
  assert.deepEqual(toWireRange({ from: '' }), { key: bytes(0), rangeEnd: bytes(0) });
});

test('an empty range is refused, because it has another meaning in the API', () => {
  for (const range of [
    { from: 'b', to: 'a' },
    { from: 'a', to: 'a' },
    { from: 'a', to: '' },
  ]) {
    assert.throws(() => toWireRange(range), { code: 'invalid-argument' });
  }
});

test('exactly the keys with the prefix are below its end', () => {
  const key = fc.uint8Array({ minLength: 1, maxLength: 4 });
  fc.assert(
    fc.property(key, key, (prefix, other) => {
      const { key: from, rangeEnd } = toWireRange({ prefix });
      const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
      const isInside = Buffer.compare(other, from) >= 0 && (isOpen || Buffer.compare(other, rangeEnd) < 0);
      assert.equal(isInside, Buffer.from(other).subarray(0, prefix.length).equals(prefix));
    }),
  );
});

test('there is no key between a key and the next key', () => {
  const key = fc.uint8Array({ minLength: 1, maxLength: 4 });
  fc.assert(
    fc.property(key, key, (one, other) => {
      assert.equal(Buffer.compare(other, one) > 0, Buffer.compare(other, nextKey(one)) >= 0);
    }),
  );
});

test('a range that comes back from the cluster means the same', () => {
  const range = fc.oneof(
    fc.record({ key: fc.uint8Array({ minLength: 1, maxLength: 3 }) }),
    fc.record({ prefix: fc.uint8Array({ maxLength: 3 }) }),
    fc.record({ from: fc.uint8Array({ maxLength: 3 }) }),
    fc.constant({ from: 'a', to: 'ab' }),
  );
  fc.assert(
    fc.property(range, (given) => {
      const wire = toWireRange(given);
      assert.deepEqual(toWireRange(fromWireRange(wire)), wire);
    }),
  );
  assert.deepEqual(fromWireRange(toWireRange({ from: 'a', to: 'b' })), { prefix: bytes(97) });
  assert.deepEqual(fromWireRange(toWireRange({ prefix: '' })), { prefix: '' });
});
