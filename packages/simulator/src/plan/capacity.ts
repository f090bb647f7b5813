import { replicationPreset } from '@quorate/raft';
import type { ClusterPlan, RunPlan } from './plan.ts';

/** The share of the capacity that the clients of keys may use. Other programs write too, and snapshots take the disks' time. */
const clientsShare = 0.5;
/** About so many writes wait when all programs have called. A client that gave up before its turn would only add to them. */
const queuedMax = 100;

/** How many entries a follower can get before it must have flushed and answered the first. */
export function entriesPerRound({ mode, limits }: Pick<ClusterPlan, 'mode' | 'limits'>): number {
  const { appendMaxEntries, inflightMaxMessages } = replicationPreset(mode);
  return (
    Math.min(appendMaxEntries, limits.appendMaxEntries ?? Infinity) *
    Math.min(inflightMaxMessages, limits.inflightMaxMessages ?? Infinity)
  );
}

/**
 * Slows the clients of keys down to what the cluster can take, and lets them wait for its answers. Each call counts as an entry,
 * because clients also restart and open client sessions. The rule is the same for all modes, and leaves the faults as they are.
 */
export function withinCapacity(plan: RunPlan): RunPlan {
  const { network, disk, workload, watch } = plan;
  const hopUs = network.delayMeanUs + network.retransmitChance * network.retransmitUs;
  const entryMs = (2 * hopUs + disk.syncMeanUs) / 1000 / entriesPerRound(plan);
  const thinkMinMs = Math.ceil((workload.clients * entryMs) / clientsShare);
  return {
    ...plan,
    workload: {
      ...workload,
      thinkMeanMs: Math.max(workload.thinkMeanMs, thinkMinMs),
      deadlineMs: Math.max(workload.deadlineMs, Math.ceil(queuedMax * entryMs)),
    },
    watch: { ...watch, compactMeanMs: watch.compactMeanMs && Math.max(watch.compactMeanMs, thinkMinMs) },
  };
}
