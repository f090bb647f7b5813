// A process that takes the lock again and again, and counts under it. It sends its parent each acknowledged write.
import { setTimeout as sleep } from 'node:timers/promises';
import * as current from '@quorate/client';
import { seededRandom } from '@quorate/raft/testing';
import { latestRelease, Release } from '../../system/harness/releases.ts';
import { counterKey, type FencedWrite, lockName } from './fenced-writes.ts';

export type ContenderPlan = {
  readonly name: string;
  readonly seed: number;
  readonly endpoints: readonly string[];
  /** Whether it uses the client of the latest release. */
  readonly isOld: boolean;
  /** Whether it blocks its event loop now and then, while it waits for the lock and while it owns it. */
  readonly blocks: boolean;
};

const ttlSeconds = 2;
/** Some blocks outlast the lease, so that the process goes on writing after it has lost the lock. */
const blocksMs = [100, 500, 1_500, 3_000, 4_000];

const plan: ContenderPlan = JSON.parse(process.argv[2] ?? '');
const { QuorateClient, QuorateError } = plan.isOld
  ? await (await Release.of(latestRelease)).import<typeof current>('client')
  : current;
const client = new QuorateClient({ endpoints: plan.endpoints, timeoutMs: 6_000 });
const random = seededRandom(plan.seed, `chaos.contender.${plan.name}`);

function mayBlock(chance: number): void {
  if (!plan.blocks || !random.chance(chance)) return;
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, random.pick(blocksMs));
}

/** Ignores the lock's signal, so that only the store keeps a former owner from writing. */
async function count({ fencingToken, held }: current.Lock): Promise<void> {
  for (let writes = random.between(1, 3); writes > 0; writes -= 1) {
    const latest: FencedWrite | null = JSON.parse((await client.get(counterKey))?.text() ?? 'null');
    mayBlock(0.1);
    const write: FencedWrite = { count: (latest?.count ?? 0) + 1, fencingToken, owner: plan.name };
    await client.put(counterKey, JSON.stringify(write), { held });
    process.send?.(write);
    await sleep(random.exponential(10));
  }
}

/** Waits without a limit, gives up early, is cancelled, or does not wait. */
async function acquire(): Promise<current.Lock | null> {
  const patienceMs = Math.ceil(random.exponential(50));
  const way = random.pick(['wait', 'wait', 'wait', 'give-up', 'cancel', 'try'] as const);
  if (way === 'try') return client.tryLock(lockName, { ttlSeconds });
  if (way === 'give-up') return client.lock(lockName, { ttlSeconds, waitMs: patienceMs });
  const signal = way === 'cancel' ? AbortSignal.timeout(patienceMs) : undefined;
  return client.lock(lockName, { ttlSeconds, signal });
}

process.once('disconnect', () => process.exit());
setInterval(() => mayBlock(0.02), 100);
for (;;) {
  try {
    await using lock = await acquire();
    if (lock !== null) await count(lock);
  } catch (error) {
    // Faults make calls fail. A failed release after a failed write is a SuppressedError.
    const errors = error instanceof SuppressedError ? [error.error, error.suppressed] : [error];
    if (!errors.every((each) => each instanceof QuorateError)) throw error;
  }
  await sleep(random.exponential(100));
}
