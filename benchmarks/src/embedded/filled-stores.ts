import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { openMember, type QuorateClient } from 'quorate';
import { quorateBackend } from 'quorate/bullmq';

export type FilledStore = { readonly name: string; readonly fill: (client: QuorateClient) => Promise<void> };

const value = 'x'.repeat(200);
const patient = { timeoutMs: 120_000 };
const writesInFlight = 500;
/** In this time the short TTLs end, and the store completes its upkeep. */
const settleMs = 10_000;

/** The stores whose takeover is measured. */
export const filledStores: readonly FilledStore[] = [
  { name: '1,000 keys', fill: (client) => repeat(1_000, (number) => client.put(`key/${number}`, value)) },
  { name: "a day's requests", fill: (client) => repeat(864_000, (number) => serveRequest(client, number)) },
  { name: 'a million keys', fill: (client) => repeat(1_000_000, () => putOrder(client)) },
];

/** Filling this store takes several minutes, so it is a part of its own. */
export const storeAfterJobs: FilledStore = {
  name: 'after 500,000 jobs',
  fill: (client) => runJobs(client, 500_000),
};

/** Creates a store in `dataDir`, and closes it. */
export async function createStore({ fill }: FilledStore, dataDir: string): Promise<void> {
  await using member = await openMember({ dataDir, shared: true });
  await fill(member.client);
  await sleep(settleMs);
}

/** Each request counts for a rate limit, one in ten saves a session, and one in thirty an order. */
async function serveRequest(client: QuorateClient, number: number): Promise<void> {
  await client.increment(`limits/visitor-${Math.floor(number / 20)}`, 1, { ttlSeconds: 5, ...patient });
  if (number % 10 === 0)
    await client.put(`sessions/${number % 50_000}`, value, { ttlSeconds: 86_400, ...patient });
  if (number % 30 === 0) await putOrder(client);
}

/** Adds, runs and removes jobs of BullMQ, which leaves only their history. */
async function runJobs(client: QuorateClient, count: number): Promise<void> {
  const backend = quorateBackend({ client, ...patient });
  // The backend ignores this option. An empty one would mean Redis' default port.
  const connection = { path: 'no-redis' };
  const queue = new Queue('mail', { connection }, backend);
  const worker = new Worker('mail', async () => undefined, { connection, concurrency: 100 }, backend);
  const jobs = Array.from({ length: 1_000 }, () => ({
    name: 'job',
    data: { value },
    opts: { removeOnComplete: true },
  }));
  for (let added = 0; added < count; added += jobs.length) {
    await queue.addBulk(jobs);
    while ((await queue.getWaitingCount()) > jobs.length) await sleep(50);
  }
  while ((await queue.getJobCountByTypes('waiting', 'active')) > 0) await sleep(50);
  await Promise.all([worker.close(), queue.close()]);
}

function putOrder(client: QuorateClient): Promise<unknown> {
  return client.put(`orders/${randomUUID()}`, value, patient);
}

async function repeat(count: number, write: (number: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < count) await write(next++);
  };
  await Promise.all(Array.from({ length: writesInFlight }, lane));
}
