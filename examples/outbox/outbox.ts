import type { Candidacy, LeaderTerm, LeadOptions, QuorateClient } from 'quorate';

/** A relay that dies after sending cannot record that, so a message may be sent again. Receivers drop it by its `id`. */
export type Message = { readonly id: string; readonly text: string };
export type Send = (message: Message, signal: AbortSignal) => Promise<void>;

const outbox = { prefix: 'outbox/' };

/** Stores an order and its message together, or neither. Resolves to false if the order exists, so it is safe to retry. */
export async function placeOrder(client: QuorateClient, order: string, item: string): Promise<boolean> {
  return client.transact(async (tx) => {
    if ((await tx.get(`orders/${order}`)) !== null) return false;
    tx.put(`orders/${order}`, item);
    tx.put(`${outbox.prefix}${order}`, `${item} was ordered`);
    return true;
  });
}

/** Sends the messages, the oldest first, from one of the processes that call this. If `send` throws, the next one tries. */
export async function startRelay(
  client: QuorateClient,
  send: Send,
  options: LeadOptions = {},
): Promise<Candidacy> {
  async function relay({ signal, held }: LeaderTerm): Promise<void> {
    while (!signal.aborted) {
      const sort = { by: 'createRevision', order: 'ascending' } as const;
      const { items, revision } = await client.rangePage(outbox, { sort, limit: 100, signal });
      for (const entry of items) {
        await send({ id: entry.keyText(), text: entry.text() }, signal);
        await client.transact((tx) => tx.delete(entry.key), { held });
      }
      if (items.length > 0) continue;
      // Wait for the next message.
      for await (const _ of client.watch(outbox, { startRevision: revision + 1, only: 'puts', signal }))
        break;
    }
  }
  return client.lead('leaders/relay', relay, options);
}
