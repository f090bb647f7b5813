import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toMemberId } from '@quorate/raft';
import { type Finding, groupFindings } from './checksum-groups.ts';
import { fallsShort } from './store-counters.ts';

function at(appliedIndex: number, revision: number, compactedRevision = 0) {
  return { appliedIndex, revision, compactedRevision, nextPosition: revision };
}

function finding(id: bigint, crc: number | null, counters?: Finding['counters']): Finding {
  return { id: toMemberId(id), checksum: crc === null ? null : { crc, records: 1 }, counters };
}

test('a store falls short only if it has applied at least as much', () => {
  assert(fallsShort(at(9, 4), at(9, 5)));
  assert(fallsShort(at(12, 4), at(9, 5)));
  assert(fallsShort(at(9, 5), at(9, 5, 3)));
  assert(!fallsShort(at(8, 4), at(9, 5)));
  assert(!fallsShort(at(9, 5), at(9, 5)));
  assert(!fallsShort(undefined, at(9, 5)));
});

test('members without counters, and those that are behind or ahead, are grouped by their checksums', () => {
  const others = [finding(2n, 7), finding(3n, 7, at(8, 4)), finding(4n, 7, at(10, 6)), finding(5n, null)];
  assert.deepEqual(groupFindings(finding(1n, 7, at(9, 5)), others), [[1n, 2n, 3n, 4n]]);
});

test('members that fall short in different ways, or without checksums, form no majority', () => {
  const own = finding(1n, 7, at(9, 5));
  const apart = [[1n], [2n], [3n]];
  assert.deepEqual(groupFindings(own, [finding(2n, 7, at(9, 4)), finding(3n, 7, at(9, 3))]), apart);
  assert.deepEqual(groupFindings(own, [finding(2n, null, at(9, 4)), finding(3n, null, at(9, 4))]), apart);
});

test('a member without counters is no witness against one that has more', () => {
  const others = [finding(2n, 7, at(9, 6)), finding(3n, 7)];
  assert.deepEqual(groupFindings(finding(1n, 7, at(9, 5)), others), [[1n], [2n]]);
});
