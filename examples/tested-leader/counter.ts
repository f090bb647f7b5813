import { setTimeout as pause } from 'node:timers/promises';
import type { Candidacy, QuorateClient } from 'quorate';

/** Counts once a second, on one of the processes that call this. */
export async function runCounter(name: string, client: QuorateClient): Promise<Candidacy> {
  return client.lead('counter', async ({ signal, held }) => {
    while (!signal.aborted) {
      await client.transact(
        async (tx) => {
          await tx.increment('count');
          tx.put('counted-by', name);
        },
        // A leader that was cut off may not know yet that another one leads. Then the store refuses its write.
        { held },
      );
      await pause(1_000);
    }
  });
}
