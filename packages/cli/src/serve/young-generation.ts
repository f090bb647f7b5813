import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/** For both halves together. Under full load, twice as much saves a few percent of the CPU. */
export const youngMaxBytes = 32 * 1024 * 1024;

/**
 * V8 doubles its young generation under load, up to a size that follows the memory of the machine. That maximum is fixed
 * when the process starts, but the factor is not. Changes the whole process, unless `nodeOptions` size the generation.
 */
export function limitYoungGeneration(nodeOptions: readonly string[], memoryBytes: number): void {
  if (nodeOptions.some((option) => /semi[-_]space/.test(option))) return;
  // V8 overlooks the limit of a parent cgroup. Where it sees a limit, it takes about this share.
  const maxBytes = Math.min(youngMaxBytes, memoryBytes / 32);
  let factor = 2;
  new PerformanceObserver(() => {
    const wanted = youngBytes() > maxBytes / 2 ? 1 : 2;
    if (wanted !== factor) setFlagsFromString(`--semi-space-growth-factor=${wanted}`);
    factor = wanted;
  }).observe({ entryTypes: ['gc'] });
}

export function youngBytes(): number {
  return getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_size ?? 0;
}
