import { kvService, RangeRequest } from '@quorate/protocol';
import type { Caller } from '../../calls/caller.ts';
import { QuorateError } from '../../quorate-error.ts';
import type { Watcher } from './watcher.ts';

/**
 * Returns the revision at which the watcher of a single key can resume after a compaction at `revision`. Null if the
 * watcher may have missed a change.
 *
 * The watcher has missed nothing if the key exists at `revision`, and was last modified before the first unseen
 * revision. There is no such proof for a missing key or a range, because a key may have been created and deleted
 * meanwhile.
 */
export async function findSafeStart(
  caller: Caller,
  watcher: Watcher,
  revision: number,
  signal: AbortSignal,
): Promise<number | null> {
  const request = RangeRequest.create({ key: watcher.request.key, revision, keysOnly: true });
  try {
    const { header, kvs } = await caller.read(kvService.methods.range, request, { signal });
    const { clusterId, generation } = watcher.seen;
    const isUnchanged = kvs.some(({ modRevision }) => modRevision < watcher.firstUnseen);
    return isUnchanged && caller.sender.cluster.generation === generation && header?.clusterId === clusterId
      ? revision
      : null;
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    // After a second compaction, retry at the old position: the member's refusal then names the new compacted revision.
    // Any other failure leaves no proof.
    return error.code === 'compacted' ? watcher.next : null;
  }
}
