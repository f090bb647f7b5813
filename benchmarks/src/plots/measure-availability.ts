import { mkdtempDisposable } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  AnswerCounts,
  awaitLeader,
  type BenchObserver,
  Cluster,
  injectFault,
  nowMs,
  type System,
} from '@quorate/bench';
import type { Workspace } from '../comparison/deployment.ts';
import { etcdStore } from '../failover/etcd-store.ts';
import { SteadyWriter } from '../failover/steady-writer.ts';
import { type AcknowledgedWrite, pauseAtFault } from './fault-pause.ts';
import type { Fault, Outage } from './plot-data.ts';
import { type AvailabilitySettings, clusterSettings } from './settings.ts';

const faults: readonly Fault[] = ['kill', 'pause'];

/** Kills and pauses the leader of each system, in every round. The systems take turns. */
export async function measureAvailability(
  systems: readonly System[],
  settings: AvailabilitySettings,
  observer: BenchObserver,
  workspace: Workspace,
): Promise<Outage[]> {
  const outages: Outage[] = [];
  const planned = settings.rounds * faults.length * systems.length;
  for (let round = 1; round <= settings.rounds; round += 1) {
    for (const fault of faults) {
      for (const system of systems) {
        observer.progress(outages.length / planned, `${system.name}, round ${round}: ${fault} the leader`);
        outages.push(await measureOutage(system, fault, settings, workspace));
      }
    }
  }
  return outages;
}

/**
 * The writes go to the followers through the JSON gateway, and are not retried. Quorate's client would favour Quorate,
 * because it can safely resend a write only there.
 */
async function measureOutage(
  system: System,
  fault: Fault,
  { warmUpMs, beforeMs, afterMs, intervalMs }: AvailabilitySettings,
  { directory: parent, signal }: Workspace,
): Promise<Outage> {
  const { members } = clusterSettings;
  await using directory = await mkdtempDisposable(join(parent, 'cluster-'));
  await using cluster = await Cluster.start({ directory: directory.path, members, system });
  const { leader } = await awaitLeader(cluster, signal);
  const store = etcdStore(system);
  const answers = new AnswerCounts(nowMs());
  const acknowledged: AcknowledgedWrite[] = [];
  const writer = new SteadyWriter(async (number) => {
    const follower = (leader + 1 + (number % (members - 1))) % members;
    const beganMs = nowMs();
    await store.put(cluster, follower, `written-${number}`);
    const answeredMs = nowMs();
    answers.record(answeredMs);
    acknowledged.push({ beganMs, answeredMs });
  });
  try {
    await sleep(warmUpMs + beforeMs, undefined, { signal });
    if ((await store.leader(cluster)) !== leader) {
      throw new Error(`${system.name} changed its leader before the fault. Measure on an idle machine`);
    }
    // Whole milliseconds of the counts, so that the intervals fit exactly.
    const faultMs = answers.startMs + Math.ceil(nowMs() - answers.startMs);
    await injectFault(cluster, leader, fault);
    await sleep(afterMs, undefined, { signal });
    const endMs = faultMs + afterMs;
    return {
      system: system.name,
      fault,
      ...pauseAtFault(acknowledged, faultMs, endMs),
      writes: answers.counts(faultMs - beforeMs, endMs, intervalMs),
    };
  } finally {
    writer.stop();
  }
}
