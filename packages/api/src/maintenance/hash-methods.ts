import type { RecordDigest } from '@quorate/kv';
import { maintenanceService } from '@quorate/protocol';
import { digestRecords } from '@quorate/replica';
import { unary, type Method } from '../method.ts';
import { administers, rootWithoutLeader } from '../rules.ts';
import type { CallContext } from '../calls/call-context.ts';
import { currentHeader, type Member } from '../member.ts';

const { methods } = maintenanceService;

/**
 * Hash and HashKV: checksums of everything that can be read at a revision. They are equal on all members, however far each
 * has compacted. They differ from etcd's checksums.
 */
export const hashMethods: readonly Method[] = [
  unary({
    rpc: methods.hash,
    ...administers,
    access: rootWithoutLeader,
    effect: 'reads',
    routes: ['/v3/maintenance/hash'],
    handle: async ({ member }, _request, context) => {
      const { digest } = await hashThrough(member, 0, context);
      return { header: currentHeader(member), hash: hashOf(digest) };
    },
  }),
  unary({
    rpc: methods.hashKV,
    ...administers,
    access: rootWithoutLeader,
    effect: 'reads',
    routes: ['/v3/maintenance/hashkv'],
    handle: async ({ member }, request, context) => {
      const { digest, revision } = await hashThrough(member, request.revision, context);
      return {
        header: currentHeader(member),
        hash: hashOf(digest),
        // etcd has -1 until the first compaction.
        compactRevision: digest.compactedRevision === 0 ? -1 : digest.compactedRevision,
        hashRevision: revision,
      };
    },
  }),
];

/** etcd's HashKV of an empty store. The real checksum would be 0, which the JSON encoding omits. */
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
