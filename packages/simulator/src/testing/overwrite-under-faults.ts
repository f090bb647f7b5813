import assert from 'node:assert/strict';
import { StoreError } from '@quorate/kv';
import type { ReplicationPresetName } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { FaultInjector } from '../faults/fault-injector.ts';
import { drawPlan } from '../plan/draw-plan.ts';
import { MemberCaller } from '../faults/member-caller.ts';
import { put } from '../workload/requests.ts';
import { QuietCluster } from './quiet-cluster.ts';

type Overwrites = {
  readonly seed: number;
  readonly mode: ReplicationPresetName;
  readonly writes: number;
  readonly keys: number;
  readonly quotaBytes: number;
  /** The writes that pass between two faults. */
  readonly writesPerFault: number;
};

const writers = 50;
const faultKinds = ['crash', 'power-loss', 'pause', 'partition', 'transfer', 'disk-stall'] as const;

/**
 * Overwrites keys with values of 1,000 bytes at random members, under faults. A write that a fault interrupts is retried.
 * Asserts that none is refused, that no alarm is raised, and that the members end equal and within their quota.
 */
export async function overwriteUnderFaults(plan: Overwrites): Promise<{ readonly retries: number }> {
  const { seed, mode, writes, keys, quotaBytes, writesPerFault } = plan;
  const quiet = await startCluster(plan);
  const { kernel, trace, cluster } = quiet;
  const injector = new FaultInjector({ kernel, trace, cluster, random: seededRandom(seed, 'faults') });
  const { faults } = drawPlan(seed, {
    versions: 'current',
    members: 3,
    mode,
    durationMs: 60_000,
    faults: faultKinds,
    allFaults: true,
  });
  const caller = new MemberCaller({ name: 'writer', kernel, trace, cluster, random: seededRandom(seed) });
  const counts = { started: 0, done: 0, retries: 0, refused: 0 };
  const write = (number: number): void => {
    const call = put(`key/${number % keys}`, String(number).padEnd(1000, '.'), false);
    assert(call.kind === 'command');
    caller.ask({
      what: `for write ${number}`,
      perform: async (replica, limits) =>
        replica.propose(call.body, limits).catch((error: unknown) => {
          if (error instanceof StoreError && error.code !== 'installing') counts.refused += 1;
          throw error;
        }),
      answered: () => {
        counts.done += 1;
        const fault = counts.done % writesPerFault === 0 ? faults[counts.done / writesPerFault] : undefined;
        if (fault !== undefined) injector.schedule([{ ...fault, atMs: 0 }]);
        if (counts.started < writes) write(counts.started++);
      },
      failed: () => {
        counts.retries += 1;
        write(number);
      },
    });
  };
  while (counts.started < writers) write(counts.started++);
  const stores = () => cluster.members.flatMap(({ store }) => (store?.isInstalling === false ? [store] : []));
  const hasFailed = (): boolean => counts.refused > 0 || stores().some((store) => store.alarms().length > 0);
  await kernel.run(kernel.nowUs + 3_600_000_000, () => counts.done === writes || hasFailed());
  assert.deepEqual({ done: counts.done, hasFailed: hasFailed() }, { done: writes, hasFailed: false });

  injector.stop();
  await quiet.until(() => {
    const applied = new Set(stores().map(({ appliedIndex }) => appliedIndex));
    const fit = stores().filter(({ sizeInUseBytes }) => sizeInUseBytes <= quotaBytes);
    return fit.length === 3 && applied.size === 1;
  });
  assert.equal(new Set(stores().map((store) => store.digest())).size, 1);
  return counts;
}

/** Has the limits of a real member. The drawn ones are too small for so many writes. */
async function startCluster({ mode, quotaBytes }: Overwrites): Promise<QuietCluster> {
  const { limits, transfer } = drawPlan(1, {});
  return QuietCluster.start({
    mode,
    quotaBytes,
    limits: {
      ...limits,
      appendMaxEntries: null,
      inflightMaxMessages: null,
      inflightMaxBytes: null,
      applyMaxEntries: 64,
      uncommittedMaxBytes: 1_048_576,
      pendingProposalsMax: 1000,
    },
    compaction: { entries: 5000, bytes: 8_000_000, tailEntries: 500, tailBytes: 1_000_000 },
    transfer: { ...transfer, chunkMaxBytes: 262_144, patienceMs: 5000, leaseMs: 2000, callTimeoutMs: 1000 },
    segmentMaxBytes: 1_048_576,
    logCacheMaxBytes: 1_048_576,
  });
}
