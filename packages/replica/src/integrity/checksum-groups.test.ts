import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toMemberId } from '@quorate/raft';
import type { SliceChecksum } from '../peers/peer-call.ts';
import { groupByChecksum } from './checksum-groups.ts';

const sound: SliceChecksum = { crc: 100, records: 5 };

/** The groups of the members 1, 2 and so on, as in `12 3`. */
function groupsOf(...checksums: readonly (SliceChecksum | null)[]): string {
  const findings = checksums.map((checksum, index) => ({ id: toMemberId(BigInt(index + 1)), checksum }));
  return groupByChecksum(findings)
    .map((group) => group.join(''))
    .join(' ');
}

test('members are compared by the checksum of the whole slice and the number of records', () => {
  assert.equal(groupsOf(sound, null, sound), '13');
  assert.equal(groupsOf(sound, { ...sound, crc: 101 }, sound), '13 2');
  assert.equal(groupsOf(sound, { ...sound, records: 4 }, sound), '13 2');
  assert.equal(groupsOf(sound, { ...sound, crc: 7 }, sound), '13 2');
});
