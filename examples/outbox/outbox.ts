import { setTimeout as sleep } from 'node:timers/promises';
import type { Candidacy, LeaderTerm, LeadOptions, QuorateClient } from 'quorate';

/** A relay that dies after sending cannot record that, so a message may be sent again. Receivers drop it by its `id`. */
export type Message = { readonly id: string; readonly text: string };
export type Send = (message: Message, signal: AbortSignal) => Promise<void>;

const outbox = { prefix: 'outbox/' };
const retryDelayMs = 1000;
/** For this many rounds, a message that fails keeps later messages waiting. */
const orderedRounds = 3;

/** Stores an order and its message together, or neither. Resolves to false if the order exists, so it is safe to retry. */
export async function placeOrder(client: QuorateClient, order: string, item: string): Promise<boolean> {
  return client.transact(async (tx) => {
    if ((await tx.get(`orders/${order}`)) !== null) return false;
    tx.put(`orders/${order}`, item);
    tx.put(`${outbox.prefix}${order}`, `${item} was ordered`);
    return true;
  });
}

/**
 * Sends the messages, the oldest first, from one of the processes that call this.
 *
 * If `send` throws, the next process tries, and later messages wait. So a short failure keeps the order. After three rounds
 * they overtake, so a message that is always refused blocks no other. The relay tries that message again every second,
 * until it is sent or you delete its key. `onError` gets each error.
 */
export async function startRelay(
  client: QuorateClient,
  send: Send,
  options: LeadOptions = {},
): Promise<Candidacy> {
  const { onError = console.error } = options;
  /** The revisions at which the latest rounds of this process began, since the last round without a failure. */
  let rounds: number[] = [];

  async function relay(term: LeaderTerm): Promise<void> {
    const { signal } = term;
    while (!signal.aborted) {
      const { revision } = await client.rangePage(outbox, { countOnly: true, signal });
      const overdue = rounds.at(-orderedRounds) ?? 0;
      rounds = [...rounds, revision].slice(-orderedRounds);
      if (await sendRound(term, revision, overdue)) {
        rounds = [];
        // Wait for the next message.
        for await (const _ of client.watch(outbox, { startRevision: revision + 1, only: 'puts', signal }))
          break;
      } else {
        await sleep(retryDelayMs, undefined, { signal });
      }
    }
  }

  /** Sends the messages up to `revision`, and resolves to whether all were sent. Those up to `overdue` can be overtaken. */
  async function sendRound(
    { signal, held }: LeaderTerm,
    revision: number,
    overdue: number,
  ): Promise<boolean> {
    const sort = { by: 'createRevision', order: 'ascending' } as const;
    let isComplete = true;
    for (let next = 1; ; ) {
      const bounds = { minCreateRevision: next, maxCreateRevision: revision };
      const { items, more } = await client.rangePage(outbox, { sort, ...bounds, limit: 100, signal });
      for (const entry of items) {
        next = entry.createRevision + 1;
        try {
          await send({ id: entry.keyText(), text: entry.text() }, signal);
        } catch (error) {
          if (signal.aborted || entry.createRevision > overdue) throw error;
          onError(error);
          isComplete = false;
          continue;
        }
        await client.transact((tx) => tx.delete(entry.key), { held });
      }
      if (!more) return isComplete;
      // Messages of one transaction share a revision, and the page may have ended among them.
      if (isComplete) next -= 1;
    }
  }

  return client.lead('leaders/relay', relay, options);
}
