import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toMemberId } from '@quorate/raft';
import type { SliceChecksum } from '../peers/peer-call.ts';
import { groupByChecksum } from './checksum-groups.ts';

const sound: SliceChecksum = { crc: 100, tailCrc: 7, records: 5 };

function earlier(crc: number, records = 5): SliceChecksum {
  return { crc, tailCrc: undefined, records };
}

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

test('a member of an earlier release agrees with either checksum', () => {
  assert.equal(groupsOf(sound, earlier(100), earlier(7)), '123');
  assert.equal(groupsOf(earlier(7), earlier(7), sound), '123');
});

test('damage is found beside members of an earlier release', () => {
  assert.equal(groupsOf(sound, earlier(7), earlier(8)), '12 3');
  assert.equal(groupsOf(sound, earlier(7), earlier(7, 4)), '12 3');
  assert.equal(groupsOf({ ...sound, crc: 101, tailCrc: 8 }, earlier(7), sound), '1 23');
  assert.equal(groupsOf({ ...sound, crc: 101 }, earlier(100), sound), '1 23');
});

test('the checksum of a tail gives no majority to a member that differs before it', () => {
  assert.equal(groupsOf({ ...sound, crc: 101 }, earlier(7), sound), '1 3');
});
