import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@quorate/bench';
import { readProcessUsage, totalCpuMs } from '../process-usage.ts';
import { compare, type Figure } from './figures.ts';

/** A runtime gives back what it needed for the start only after some seconds. */
const settledAfterMs = 15_000;

/**
 * Measures clusters that have had no load, all at the same time. `startedMs` is the `performance.now()` of their start.
 * Linux counts CPU time in steps of 10 ms, so there is one long round.
 */
export async function measureIdle(
  clusters: readonly Cluster[],
  startedMs: number,
  seconds: number,
  signal: AbortSignal,
): Promise<Figure[]> {
  await sleep(Math.max(0, startedMs + settledAfterMs - performance.now()), undefined, { signal });
  const before = clusters.map(totalCpuMs);
  await sleep(seconds * 1000, undefined, { signal });
  const cpu = clusters.map(
    (cluster, index) => (totalCpuMs(cluster) - (before[index] ?? Number.NaN)) / seconds,
  );
  return [
    compare('no requests', 'CPU ms/s', [cpu.map(knownOrNull)]),
    compareMemory('no requests', 'residentBytes', clusters),
  ];
}

/** The memory of the largest member of each cluster. */
export function compareMemory(
  subject: string,
  kind: 'residentBytes' | 'residentPeakBytes',
  clusters: readonly Cluster[],
): Figure {
  const largest = clusters.map(({ pids }) =>
    Math.max(...pids.map((pid) => readProcessUsage(pid)?.[kind] ?? Number.NaN)),
  );
  return compare(subject, 'MiB of a member', [largest.map((bytes) => knownOrNull(bytes / 2 ** 20))]);
}

function knownOrNull(value: number): number | null {
  return Number.isNaN(value) ? null : value;
}
