import { kvService, RangeRequest } from '@quorate/protocol/internal';
import type { Caller } from '../../calls/caller.ts';
import { QuorateError } from '../../quorate-error.ts';
import type { Watcher } from './watcher.ts';

/**
 * Where the watcher of a single key can try again after a compaction at `revision`. Null if it may have missed a change.
 *
 * It has missed none if the key exists at `revision`, and was last modified before the first unseen revision. A missing
 * key or a range has no such proof, because a key may have come and gone.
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
    // After another compaction, the member's next refusal has its revision. Other failures leave no proof.
    return error.code === 'compacted' ? watcher.next : null;
  }
}
