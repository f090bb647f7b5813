import { setTimeout as sleep } from 'node:timers/promises';
import { readProcessUsage, totalCpuMs } from '../process-usage.ts';
import type { Deployment } from './deployment.ts';
import type { Sample } from './sample.ts';

/** A runtime gives back what it needed for the start only after some seconds. */
const settledAfterMs = 15_000;

/** Measures a cluster that has had no load. Linux counts CPU time in steps of 10 ms, so there is one long turn. */
export async function measureIdle(deployment: Deployment): Promise<Sample> {
  const { cluster, startedMs } = deployment;
  const { settings, signal } = deployment.run;
  const seconds = settings.rounds * settings.durationSeconds;
  await sleep(Math.max(0, startedMs + settledAfterMs - performance.now()), undefined, { signal });
  const before = totalCpuMs(cluster);
  await sleep(seconds * 1000, undefined, { signal });
  return {
    values: {
      'CPU ms/s': (totalCpuMs(cluster) - before) / seconds,
      MiB: largestMiB(deployment, 'residentBytes'),
    },
  };
}

export function measureMemory(deployment: Deployment): Sample {
  return {
    values: {
      MiB: largestMiB(deployment, 'residentBytes'),
      'highest MiB': largestMiB(deployment, 'residentPeakBytes'),
    },
  };
}

function largestMiB({ cluster }: Deployment, kind: 'residentBytes' | 'residentPeakBytes'): number {
  return Math.max(...cluster.pids.map((pid) => readProcessUsage(pid)?.[kind] ?? Number.NaN)) / 2 ** 20;
}
