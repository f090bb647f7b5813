import assert from 'node:assert/strict';
import type { Cluster } from '../cluster/cluster.ts';

/**
 * What happens to a member.
 *
 * - `kill`: SIGKILL ends the process.
 * - `stop`: SIGTERM ends it, so that it can hand over its work.
 * - `pause`: the process stands still, but its connections stay open, like those of a host that hangs.
 * - `partition`: the other members no longer reach it, but its clients do.
 * - `hung-disk`: no flush of its log returns.
 * - `slow-disk`: each flush of its log takes 300 ms longer.
 * - `stutter`: the process stands still for 400 of every 500 ms, like one that is starved of CPU.
 */
export type FaultKind = 'kill' | 'stop' | 'pause' | 'partition' | 'hung-disk' | 'slow-disk' | 'stutter';

/** A day stands for never. */
const flushDelaysMs = { 'hung-disk': 86_400_000, 'slow-disk': 300 } as const;
const stutterPeriodMs = 500;
const stutterPauseMs = 400;

export function isDiskFault(kind: FaultKind): boolean {
  return kind in flushDelaysMs;
}

export type FaultTarget = 'leader' | 'follower';

/** Does harm to a member. Resolves to a function that ends the fault: the member then runs and is reachable again. */
export async function injectFault(
  cluster: Cluster,
  member: number,
  kind: FaultKind,
): Promise<() => Promise<void>> {
  switch (kind) {
    case 'kill':
    case 'stop': {
      const ended = cluster.stopMember(member, kind === 'kill' ? 'SIGKILL' : 'SIGTERM');
      return async () => {
        await ended;
        cluster.startMember(member);
      };
    }
    case 'pause':
      cluster.pauseMember(member);
      return async () => cluster.resumeMember(member);
    case 'partition': {
      const name = cluster.plans[member]?.name;
      assert(cluster.network !== null && name !== undefined, 'a partition needs a network');
      const heal = cluster.network.isolate(name);
      return async () => heal();
    }
    case 'hung-disk':
    case 'slow-disk':
      return cluster.delayFlushes(member, flushDelaysMs[kind]);
    case 'stutter':
      return stutter(cluster, member);
  }
}

function stutter(cluster: Cluster, member: number): () => Promise<void> {
  let timer: NodeJS.Timeout;
  const pause = (): void => {
    cluster.pauseMember(member);
    timer = setTimeout(resume, stutterPauseMs);
  };
  const resume = (): void => {
    cluster.resumeMember(member);
    timer = setTimeout(pause, stutterPeriodMs - stutterPauseMs);
  };
  pause();
  return async () => {
    clearTimeout(timer);
    cluster.resumeMember(member);
  };
}
