import type { QuorateClient } from '@quorate/client';

export type Overwrites = {
  readonly writes: number;
  readonly writers: number;
  /** `set` is the one-round-trip write where the cluster offers it. `putMany` writes all keys at once. */
  readonly call: 'put' | 'set' | 'putMany';
  /** Default 100 keys of 1,000 bytes. */
  readonly keys?: number;
  readonly valueBytes?: number;
};

/** Overwrites the same keys again and again. Writers take the clients in turn. Rejects with the first error. */
export async function overwrite(clients: readonly QuorateClient[], plan: Overwrites): Promise<void> {
  const { writes, writers, call, keys = 100, valueBytes = 1000 } = plan;
  const patient = { timeoutMs: 120_000 };
  const value = 'x'.repeat(valueBytes);
  const entries = Array.from({ length: keys }, (_, number) => [`key/${number}`, value] as const);
  let next = 0;
  const write = async (client: QuorateClient): Promise<void> => {
    while (next < writes) {
      const key = `key/${next % keys}`;
      next += call === 'putMany' ? keys : 1;
      await (call === 'putMany' ? client.putMany(entries, patient) : client[call](key, value, patient));
    }
  };
  await Promise.all(
    clients.flatMap((client, index) =>
      Array.from({ length: Math.ceil((writers - index) / clients.length) }, async () => write(client)),
    ),
  );
}
