import { type QuorateClient, QuorateError } from '@quorate/client';
import { parseMeta, type QueueKeys } from '../store/layout.ts';

/**
 * Finds out whether a commit with an unknown outcome has taken effect, and makes sure that it does not do so later.
 * `receipt` is the key for the commit's events, and `revision` is from before the commit.
 */
export async function hasCommitted(
  client: QuorateClient,
  queue: QueueKeys,
  { receipt, revision }: { readonly receipt: string; readonly revision: number },
  signal: AbortSignal,
): Promise<boolean> {
  // An empty value marks the end of the search in the history. A commit never writes that value.
  const isPresent = await client.transact(
    async (tx) => {
      const [meta, found] = await Promise.all([tx.get(queue.meta), tx.get(receipt)]);
      if (found !== null && found.text() !== '') return true;
      tx.put(queue.meta, JSON.stringify(parseMeta(queue, meta?.text() ?? null)));
      tx.put(receipt, '');
      return false;
    },
    { signal, label: 'bullmq' },
  );
  if (isPresent) return true;
  // Other processes may have trimmed the events meanwhile, but the history still has the receipt.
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
