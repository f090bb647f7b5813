import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/raft/testing';
import { BboltWriter } from './bbolt-writer.ts';

const pageBytes = 512;

type Row = { readonly key: Buffer; readonly value: Buffer; readonly flags: number };

/** Reads a tree by bbolt's own rules (tx_check.go, node.go), with none of the product's constants. */
function rowsOf(file: Buffer, id: number, reached: number[]): Row[] {
  const page = file.subarray(id * pageBytes);
  assert.equal(page.readBigUInt64LE(0), BigInt(id));
  const [type, count, overflow] = [page.readUInt16LE(8), page.readUInt16LE(10), page.readUInt32LE(12)];
  for (let more = 0; more <= overflow; more += 1) reached.push(id + more);
  assert.ok(type === 2 || count >= 2, 'bbolt panics when it deletes below a branch with one child');
  return Array.from({ length: count }, (_, index) => 16 + 16 * index).flatMap((at) => {
    const element = page.subarray(at, (overflow + 1) * pageBytes);
    if (type === 2) {
      const keyEnd = element.readUInt32LE(4) + element.readUInt32LE(8);
      const key = element.subarray(element.readUInt32LE(4), keyEnd);
      const value = element.subarray(keyEnd, keyEnd + element.readUInt32LE(12));
      return [{ key, value, flags: element.readUInt32LE(0) }];
    }
    const rows = rowsOf(file, Number(element.readBigUInt64LE(8)), reached);
    const keyAt = element.readUInt32LE(0);
    assert.deepEqual(element.subarray(keyAt, keyAt + element.readUInt32LE(4)), rows[0]?.key);
    return rows;
  });
}

test('trees of every size have each row, reach each page once, and have no branch with one child', () => {
  const random = seededRandom(1);
  const writer = new BboltWriter(pageBytes);
  const pieces: Uint8Array[] = [];
  const buckets = Array.from({ length: 70 }, (_, count) => {
    const rows = Array.from({ length: count }, (_row, index) => ({
      key: Buffer.from(String(index).padStart(120, '0')),
      value: Buffer.alloc(index === 68 ? 70_000 : random.integer(300), index),
      flags: 0,
    }));
    const name = String(99 - count);
    for (const { key, value } of rows) writer.put(key, value);
    writer.endBucket(name);
    if (count % 2 === 0) pieces.push(writer.take());
    return { name, rows };
  });
  const file = Buffer.concat([writer.finish(), ...pieces, writer.take()]);
  const reached = [0, 1, Number(file.readBigUInt64LE(48))];
  const found = rowsOf(file, Number(file.readBigUInt64LE(32)), reached).map(({ key, value, flags }) => {
    assert.equal(flags, 1);
    return { name: key.toString(), rows: rowsOf(file, Number(value.readBigUInt64LE(0)), reached) };
  });
  assert.deepEqual(found, buckets.toReversed());
  assert.equal(file.readBigUInt64LE(56), BigInt(file.length / pageBytes));
  assert.deepEqual(
    reached.toSorted((a, b) => a - b),
    Array.from({ length: file.length / pageBytes }, (_, id) => id),
  );
});

test('values of a few KiB waste little space', () => {
  for (const valueBytes of [1_400, 2_100, 4_100, 70_000]) {
    const writer = new BboltWriter();
    const value = new Uint8Array(valueBytes);
    for (let key = 1; key <= 100; key += 1) writer.put(Uint8Array.of(key), value);
    writer.endBucket('key');
    assert.ok(writer.readyBytes < (4 / 3) * 100 * valueBytes, `${valueBytes}: ${writer.readyBytes}`);
  }
});
