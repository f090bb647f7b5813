import type { RecordDigest } from '@quorate/kv';
import { maintenanceService } from '@quorate/protocol';
import { digestRecords } from '@quorate/replica';
import { type HandledMethod, unary } from '../method.ts';
import type { CallContext } from '../calls/call-context.ts';
import { headerAt, type Member } from '../member.ts';

/**
 * Hash and HashKV: checksums of everything that can be read at a revision. They are equal on all members, however far
 * each has compacted. They differ from etcd's checksums.
 */
export function hashMethods(member: Member): readonly HandledMethod[] {
  const { methods } = maintenanceService;
  return [
    unary(methods.hash, async (_request, context) => {
      const { digest } = await hashThrough(member, 0, context);
      return { header: headerAt(member, member.store.revision), hash: hashOf(digest) };
    }),
    unary(methods.hashKV, async (request, context) => {
      const { digest, revision } = await hashThrough(member, request.revision, context);
      return {
        header: headerAt(member, member.store.revision),
        hash: hashOf(digest),
        // etcd has -1 until the first compaction.
        compactRevision: digest.compactedRevision === 0 ? -1 : digest.compactedRevision,
        hashRevision: revision,
      };
    }),
  ];
}

/** etcd's HashKV of an empty store. JSON would leave out the checksum of nothing, which is 0. */
const emptyHash = 1_084_519_789;

function hashOf({ records, crc }: RecordDigest): number {
  return records === 0 ? emptyHash : crc;
}

/** The checksum of everything that can be read at a revision. 0 means the latest one. */
async function hashThrough(
  member: Member,
  requested: number,
  context: CallContext,
): Promise<{ digest: RecordDigest; revision: number }> {
  const revision = member.store.resolveRevision(requested);
  const range = { firstPosition: 1, lastPosition: Infinity, throughRevision: revision };
  const digest = await digestRecords(member, range, Infinity, context.untilClientDeadline());
  // The revision may have been compacted meanwhile.
  member.store.resolveRevision(revision);
  return { digest, revision };
}
