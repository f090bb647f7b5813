import { type Cluster, writeAllKeys } from '@quorate/bench';
import { readProcessUsage } from '../process-usage.ts';
import type { Progress } from '../progress.ts';
import { findLeader } from '../recovery/member-waits.ts';
import type { ComparisonOptions } from './comparison-options.ts';
import type { Comparison } from './comparison-report.ts';
import { compare, compareLoad } from './figures.ts';
import { type Load, planLoads } from './loads.ts';
import { type Measurement, measureLoad } from './measurement.ts';
import { measureOwnClient } from './own-client.ts';

type Plan = {
  readonly options: ComparisonOptions;
  /** The running clusters by the names of their systems. */
  readonly clusters: ReadonlyMap<string, Cluster>;
  /** The program that makes the load. */
  readonly program: string;
  readonly progress: Progress;
  readonly signal: AbortSignal;
};

/** Measures all systems in turn, so that a change of the machine's speed meets them alike. */
export async function runComparison(plan: Plan): Promise<Comparison> {
  const { options, clusters, progress, signal } = plan;
  const idle: (number | null)[] = [];
  for (const [system, cluster] of clusters) {
    progress.show(`${system}: waiting for a leader`);
    await findLeader(cluster.plans);
    idle.push(memoryMiB(cluster, 'residentBytes'));
  }
  for (const { endpoints } of clusters.values()) {
    const { keys, valueSizeBytes } = options;
    await writeAllKeys({ endpoints, keys, valueSizeBytes }, () => undefined, signal);
  }
  const loads = planLoads(options);
  const rounds: Measurement[][][] = [];
  for (let round = 0; round <= options.rounds; round += 1) {
    rounds.push(await measureRound(round, loads, plan));
  }
  rounds.shift(); // The first one has warmed up.
  const byLoad = loads.map(({ name }, index) => ({
    name,
    rounds: rounds.map((round) => round[index] ?? []),
  }));
  const highest = [...clusters.values()].map((cluster) => memoryMiB(cluster, 'residentPeakBytes'));
  return {
    systems: [...clusters.keys()],
    figures: [
      ...byLoad.flatMap((load) => compareLoad(load.name, load.rounds)),
      compare('memory of all members', 'highest MiB', [highest]),
      compare('memory of all members', 'idle MiB', [idle]),
    ],
    rounds: Object.fromEntries(byLoad.map((load) => [load.name, load.rounds])),
  };
}

/** Resolves to what each system has shown, by load. Every other round begins with the last system. */
async function measureRound(round: number, loads: readonly Load[], plan: Plan): Promise<Measurement[][]> {
  const { options, clusters, program, progress, signal } = plan;
  const inOrder = [...clusters].map(([system, cluster], index) => ({ system, cluster, index }));
  const turns = round % 2 === 0 ? inOrder : inOrder.toReversed();
  const title = round === 0 ? 'warming up' : `round ${round} of ${options.rounds}`;
  const results: Measurement[][] = [];
  for (const load of loads) {
    const systems: Measurement[] = [];
    for (const { system, cluster, index } of turns) {
      progress.show(`${title}: ${load.name}, ${system}`);
      const leader = await findLeader(cluster.plans);
      const endpoints = load.to === 'all' ? cluster.endpoints : cluster.endpoints.slice(leader, leader + 1);
      systems[index] =
        load.isOwnClient === true && system.startsWith('quorate')
          ? await measureOwnClient(cluster, options)
          : await measureLoad(program, load, cluster, endpoints, options, signal);
      cluster.assertRunning();
    }
    results.push(systems);
  }
  return results;
}

function memoryMiB(cluster: Cluster, kind: 'residentBytes' | 'residentPeakBytes'): number | null {
  const usages = cluster.pids.map(readProcessUsage).filter((usage) => usage !== null);
  const bytes = usages.reduce((sum, usage) => sum + usage[kind], 0);
  return usages.length === cluster.pids.length ? bytes / 2 ** 20 : null;
}
