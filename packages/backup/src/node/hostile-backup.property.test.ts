import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import fc from 'fast-check';
import { BackupError } from '../format/backup-error.ts';
import { objectName, parseObjectName } from '../format/object-name.ts';
import { decodeSegment, encodeSegment } from '../format/segment.ts';
import { createSealer } from './sealer.ts';

const numRuns = 30 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);
const { object, bytes } = encodeSegment({ clusterId: 1n, chain: '20260101T120000000Z-00000001' }, 5, {
  entries: [null, Buffer.from('first'), Buffer.from('second')].map((data, at) => ({
    index: 3 + at,
    term: 1,
    data,
  })),
  marks: [3, 5].map((index) => ({ index, revision: index, wallMs: index })),
});

function changesOf(original: Uint8Array): fc.Arbitrary<Buffer> {
  const change = fc.tuple(fc.nat(original.length - 1), fc.oneof(fc.nat(4), fc.nat(255)));
  const length = fc.oneof(fc.constant(original.length), fc.nat(original.length + 16));
  return fc.tuple(fc.array(change, { maxLength: 4 }), length).map(([changes, size]) => {
    const changed = Buffer.concat([original], size);
    for (const [at, value] of changes) changed[at] = value;
    return changed;
  });
}

test('a changed segment is refused, or has the entries that its name says', () => {
  const property = fc.property(changesOf(bytes), (changed) => {
    // With a matching checksum, which would otherwise catch nearly everything.
    const rest = changed.subarray(changed.length < 4 ? 0 : 4 + 24 * changed.readUInt32LE());
    try {
      const { entries } = decodeSegment({ ...object, link: crc32(rest, object.previousLink) }, changed);
      assert.deepEqual(
        entries.map(({ index }) => index),
        [3, 4, 5],
      );
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
    }
  });
  fc.assert(property, { numRuns });
});

test('a changed envelope is refused', async () => {
  for (const sealer of [createSealer(null), createSealer(Buffer.alloc(32, 1))]) {
    const sealed = await buffer(sealer.seal('name', bytes));
    const property = fc.asyncProperty(changesOf(sealed), async (changed) => {
      if (!changed.equals(sealed))
        await assert.rejects(buffer(sealer.open('name', Readable.from([changed]))), BackupError);
    });
    await fc.assert(property, { numRuns });
  }
});

test('a changed name is of no object, or of the one that has exactly this name', () => {
  const property = fc.property(changesOf(Buffer.from(objectName(object))), (changed) => {
    const parsed = parseObjectName(changed.toString());
    assert.ok(parsed === null || objectName(parsed) === changed.toString());
  });
  fc.assert(property, { numRuns });
});

test('a name has its time as ISO 8601 writes it', () => {
  const property = fc.property(fc.integer({ min: 0, max: Date.parse('2500-01-01') }), (wallMs) => {
    const name = objectName({ ...object, wallMs });
    assert.ok(name.includes(`-${new Date(wallMs).toISOString().replaceAll(/[-:.]/g, '')}-`), name);
    assert.equal(parseObjectName(name)?.wallMs, wallMs);
  });
  const examples = ['2000-02-29', '2028-12-31T23:59:59.999Z', '2100-03-01'].map((day): [number] => [
    Date.parse(day),
  ]);
  fc.assert(property, { numRuns, examples });
});
