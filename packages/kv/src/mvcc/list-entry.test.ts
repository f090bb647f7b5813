import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RangeResponse } from '@quorate/protocol';
import fc from 'fast-check';
import { entryAt, entryMaxBytes, leaseOfEntry, writeEntry } from './list-entry.ts';
import { encodeHeader } from './record.ts';

/** Numbers around each length of a varint, and any others. */
const numbers = fc.oneof(
  fc.tuple(fc.integer({ min: 1, max: 7 }), fc.nat(1)).map(([bytes, less]) => 128 ** bytes - less),
  fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
);
const leases = fc.oneof(
  fc.constant(0n),
  fc
    .tuple(fc.bigInt(0n, 63n), fc.bigInt(0n, 1n))
    .map(([bits, less]) => BigInt.asIntN(64, (1n << bits) - less)),
  fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
);
const bytesOf = (minLength: number) =>
  fc.oneof(
    fc.uint8Array({ minLength, maxLength: 130, size: 'max' }),
    fc.integer({ min: 16_300, max: 16_400 }).map((length) => new Uint8Array(length).fill(length)),
  );

test('an entry has the bytes of the codec, and its fields are found again', () => {
  const fields = fc.record({ key: bytesOf(1), value: bytesOf(0), version: numbers, lease: leases });
  fc.assert(
    fc.property(
      fields,
      numbers,
      fc.oneof(fc.constant(0), numbers),
      ({ key, value, version, lease }, one, other) => {
        const numbered = {
          createRevision: Math.min(one, other),
          modRevision: Math.max(one, other),
          version,
          lease,
        };
        const record = { header: encodeHeader(numbered, key), value };
        const expected = RangeResponse.encode(
          RangeResponse.create({ kvs: [{ ...numbered, key, value }] }),
        ).finish();
        const memory = new Uint8Array(3 + entryMaxBytes(record)).fill(42);
        const end = writeEntry(record, memory, 3);
        assert.equal(end, 3 + expected.length);
        assert.deepEqual(memory.subarray(3, end), expected);
        const entry = entryAt(memory, 3);
        assert.equal(entry.end, end);
        assert.deepEqual(memory.subarray(entry.keyStart, entry.keyEnd), key);
        assert.deepEqual(memory.subarray(entry.valueStart, entry.valueEnd), value);
        assert.equal(leaseOfEntry(entry), lease);
      },
    ),
    { numRuns: 500 },
  );
});

test('a deletion or a malformed header makes no entry', () => {
  const deletion = encodeHeader(
    { modRevision: 5, createRevision: 0, version: 0, lease: 0n },
    Buffer.from('key'),
  );
  const endless = [0, ...new Array(200).fill(255), 1, 0, 1, 107];
  for (const header of [
    deletion,
    [],
    [0, 5, 0, 1],
    [4, 5, 0, 1, 107],
    [2, 5, 0, 1, 107],
    [0, 5, 6, 1, 107],
    endless,
  ]) {
    const record = { header: Uint8Array.from(header), value: new Uint8Array(1) };
    assert.equal(writeEntry(record, new Uint8Array(entryMaxBytes(record)), 0), null);
  }
});
