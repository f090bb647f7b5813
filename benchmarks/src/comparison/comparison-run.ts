import { join } from 'node:path';
import { Cluster, type System, writeAllKeys } from '@quorate/bench';
import type { Progress } from '../progress.ts';
import { findLeader } from '../recovery/member-waits.ts';
import { compareMemory, measureIdle } from './cluster-usage.ts';
import type { ComparisonOptions } from './comparison-options.ts';
import type { Comparison } from './comparison-report.ts';
import { compareLoad } from './figures.ts';
import { type Load, planLoads, startLoad } from './loads.ts';
import { type Measurement, measureLoad } from './measurement.ts';
import { measureOwnClient } from './own-client.ts';

type Plan = {
  readonly options: ComparisonOptions;
  /** A running cluster of each system. */
  readonly clusters: ReadonlyMap<System, Cluster>;
  /** Where more clusters can have their data. */
  readonly directory: string;
  /** The program that makes the load. */
  readonly program: string;
  readonly progress: Progress;
  readonly signal: AbortSignal;
};

/** What each system has shown in each round. */
type Measured = { readonly load: Load; readonly rounds: Measurement[][] };

/** Measures all systems in turn, so that a change of the machine's speed meets them alike. */
export async function runComparison(plan: Plan): Promise<Comparison> {
  const { options, progress, signal } = plan;
  const clusters = [...plan.clusters.values()];
  progress.show('waiting for leaders');
  for (const { plans } of clusters) await findLeader(plans);
  const startedMs = performance.now();
  const started = options.only.includes('start') ? [await measureStarts(plan)] : [];
  progress.show('no requests');
  const idle = options.only.includes('idle')
    ? await measureIdle(clusters, startedMs, options.rounds * options.durationSeconds, signal)
    : [];
  const warm = await measureWarm(plan);
  const measured = [...started, ...warm];
  return {
    systems: [...plan.clusters.keys()].map(({ name }) => name),
    figures: [
      ...idle,
      ...measured.flatMap(({ load, rounds }) => compareLoad(load, rounds)),
      ...(warm.length === 0
        ? []
        : [compareMemory('highest under these loads', 'residentPeakBytes', clusters)]),
    ],
    rounds: Object.fromEntries(measured.map(({ load, rounds }) => [load.name, rounds])),
  };
}

/** Each round has new clusters. */
async function measureStarts(plan: Plan): Promise<Measured> {
  const { members } = plan.options;
  const rounds: Measurement[][] = [];
  for (let round = 1; round <= plan.options.rounds; round += 1) {
    rounds.push(
      await inTurns(round, startLoad, plan, async (system) => {
        const directory = join(plan.directory, `${system.name} ${round}`);
        await using cluster = await Cluster.start({ directory, members, system });
        return await measure(startLoad, system, cluster, plan);
      }),
    );
  }
  return { load: startLoad, rounds };
}

async function measureWarm(plan: Plan): Promise<Measured[]> {
  const { options, clusters, signal } = plan;
  const loads = planLoads(options).filter(({ row }) => options.only.includes(row));
  if (loads.length === 0) return [];
  for (const { endpoints } of clusters.values()) {
    const { keys, valueSizeBytes } = options;
    await writeAllKeys({ endpoints, keys, valueSizeBytes }, () => undefined, signal);
  }
  const measured = loads.map((load): Measured => ({ load, rounds: [] }));
  for (let round = 0; round <= options.rounds; round += 1) {
    for (const { load, rounds } of measured) {
      const systems = await inTurns(round, load, plan, (system, cluster) =>
        measure(load, system, cluster, plan),
      );
      if (round > 0) rounds.push(systems); // The first one warms up.
    }
  }
  return measured;
}

/** Resolves to what each system has shown. Every other round begins with the last system. */
async function inTurns(
  round: number,
  load: Load,
  { options, clusters, progress }: Plan,
  turn: (system: System, cluster: Cluster) => Promise<Measurement>,
): Promise<Measurement[]> {
  const inOrder = [...[...clusters].entries()];
  const title = round === 0 ? 'warming up' : `round ${round} of ${options.rounds}`;
  const results: Measurement[] = [];
  for (const [index, [system, cluster]] of round % 2 === 0 ? inOrder : inOrder.toReversed()) {
    progress.show(`${title}: ${load.name}, ${system.name}`);
    results[index] = await turn(system, cluster);
  }
  return results;
}

async function measure(load: Load, system: System, cluster: Cluster, plan: Plan): Promise<Measurement> {
  const { options, program, signal } = plan;
  const leader = await findLeader(cluster.plans);
  const endpoints = load.to === 'all' ? cluster.endpoints : cluster.endpoints.slice(leader, leader + 1);
  const measurement =
    load.isOwnClient === true && system.name.startsWith('quorate')
      ? await measureOwnClient(cluster, options)
      : await measureLoad(program, load, cluster, endpoints, options, signal);
  cluster.assertRunning();
  return measurement;
}
