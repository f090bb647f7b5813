import type { MemberId } from '@quorate/raft';
import type { SliceChecksum } from '../peers/peer-call.ts';

/** The checksum of a member's slice. Null if the member cannot be compared now. */
export type Finding = { readonly id: MemberId; readonly checksum: SliceChecksum | null };

/**
 * Groups the members that have the same records. Those that cannot be compared are in no group.
 *
 * A member of an earlier release may have sent the checksum of only the tail of the slice. It belongs to the members
 * with that tail. If these differ before the tail, it cannot tell which of them are right, and is in no group.
 */
export function groupByChecksum(findings: readonly Finding[]): readonly (readonly MemberId[])[] {
  const checksums = findings.map(({ checksum }) => checksum).filter((checksum) => checksum !== null);
  const groups = new Map<string, readonly MemberId[]>();
  for (const { id, checksum } of findings) {
    if (checksum === null) continue;
    const { crc, records, tailCrc } = checksum;
    const withThisTail = checksums.filter(
      (other) => tailCrc === undefined && other.tailCrc === crc && other.records === records,
    );
    const [wholeCrc = crc, ...others] = new Set(withThisTail.map((other) => other.crc));
    if (others.length > 0) continue;
    const key = `${records} ${wholeCrc}`;
    groups.set(key, [...(groups.get(key) ?? []), id]);
  }
  return [...groups.values()];
}
