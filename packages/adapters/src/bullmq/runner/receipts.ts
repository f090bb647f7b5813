import { type QuorateClient, QuorateError, withReserve } from '@quorate/client';
import { parseMeta, type QueueKeys } from '../store/layout.ts';

/**
 * Finds out whether a commit with an unknown outcome has taken effect. If it has not, this rewrites the queue's `meta`,
 * so that the commit cannot take effect later.
 *
 * `receipt` is the key to which the commit writes its events. `revision` is a revision from before the commit.
 */
export async function hasCommitted(
  client: QuorateClient,
  queue: QueueKeys,
  { receipt, revision }: { readonly receipt: string; readonly revision: number },
  signal: AbortSignal,
): Promise<boolean> {
  // If the commit's key is missing, write an empty value to it. That marks the end of the search through the key's
  // history below, because a commit never writes an empty value.
  const isPresent = await client.transact(
    async (tx) => {
      const [meta, found] = await Promise.all([tx.get(queue.meta), tx.get(receipt)]);
      if (found !== null && found.text() !== '') return true;
      tx.put(queue.meta, JSON.stringify(parseMeta(queue, meta?.text() ?? null)));
      tx.put(receipt, '');
      return false;
    },
    withReserve('half', { signal, label: 'bullmq' }),
  );
  if (isPresent) return true;
  // Another process may have deleted the receipt when it trimmed old events, so search the store's history for it.
  const mark = await client.put(receipt, '', { signal });
  for (let startRevision = revision + 1; startRevision <= mark.revision; ) {
    try {
      for await (const event of client.watch(receipt, { startRevision, only: 'puts', signal }))
        return event.text() !== '';
    } catch (error) {
      if (!(error instanceof QuorateError) || error.compactedRevision === null) throw error;
      startRevision = Math.max(error.compactedRevision, startRevision + 1);
    }
  }
  return false;
}
