import { maintenanceService } from '@quorate/protocol';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import type { Route } from '../endpoints/endpoint-set.ts';
import { natural } from '../keys/read-options.ts';

/** A checksum of a member's history. Quorate and etcd compute different numbers for the same history. */
export type KvHash = {
  readonly hash: number;
  /**
   * The revision at which the hashed history begins, or 0 if nothing was compacted. Two hashes can be compared only if
   * they have the same `compactedRevision`.
   */
  readonly compactedRevision: number;
  /** The current revision of the member, even if the hash is of an older one. */
  readonly revision: number;
};

export async function readKvHash(
  caller: Caller,
  to: Route,
  revision: number,
  options: CallOptions,
): Promise<KvHash> {
  const method = maintenanceService.methods.hashKV;
  const request = { revision: natural('revision', revision) };
  const { hash, compactRevision, header } = await caller.call({ method, request, kind: 'read', to }, options);
  // etcd says -1 before its first compaction.
  return { hash, compactedRevision: Math.max(0, compactRevision), revision: header?.revision ?? 0 };
}
