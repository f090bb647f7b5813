import { readdir, readlink, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { MemberProcess } from '../../system/harness/member-process.ts';
import type { LatencyMeter } from './latency-meter.ts';
import type { MemberSample } from './measures.ts';

const timeoutMs = 5_000;
const mebibyte = 2 ** 20;

/** Measures one member: its metrics, its open files and its directory. */
export class Sampler {
  readonly #metricsUrl: string;
  readonly #latencies: LatencyMeter;
  #last: { readonly pid: number; readonly atMs: number; readonly cpuSeconds: number } | null = null;

  constructor(metricsUrl: string, latencies: LatencyMeter) {
    this.#metricsUrl = metricsUrl;
    this.#latencies = latencies;
  }

  /** Null if the member does not run or does not answer. */
  async sample(member: MemberProcess): Promise<MemberSample | null> {
    const { pid } = member;
    if (pid === null) return null;
    try {
      const [metrics, files, disk] = await Promise.all([
        readMetrics(this.#metricsUrl),
        openFiles(pid),
        diskUse(member.plan.dataDirectory),
      ]);
      return { pid, values: { ...metrics.held, ...files, ...disk, ...this.#speed(pid, metrics.cpuSeconds) } };
    } catch {
      return null; // It has just ended or started: the report has a gap there.
    }
  }

  #speed(pid: number, cpuSeconds: number): Record<'cpu' | 'throughput' | 'median' | 'slow', number> {
    const atMs = performance.now();
    const last = this.#last?.pid === pid ? this.#last : { atMs, cpuSeconds };
    this.#last = { pid, atMs, cpuSeconds };
    const seconds = (atMs - last.atMs) / 1000;
    const perSecond = (amount: number): number => (seconds === 0 ? 0 : amount / seconds);
    const { count, medianMs, slowMs } = this.#latencies.take();
    return {
      cpu: perSecond(cpuSeconds - last.cpuSeconds) * 100,
      throughput: perSecond(count),
      median: medianMs,
      slow: slowMs,
    };
  }
}

type Held = 'resident' | 'heap' | 'external' | 'resources' | 'streams' | 'leases' | 'keys';

async function readMetrics(url: string): Promise<{ held: Record<Held, number>; cpuSeconds: number }> {
  const response = await fetch(url, { signal: AbortSignal.timeout(timeoutMs) });
  const text = await response.text();
  const metric = (name: string): number => {
    const value = new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1];
    if (value === undefined) throw new Error(`there is no metric ${name}`);
    return Number(value);
  };
  return {
    held: {
      resident: metric('process_resident_memory_bytes') / mebibyte,
      heap: metric('nodejs_heap_size_used_bytes') / mebibyte,
      external: metric('nodejs_external_memory_bytes') / mebibyte,
      resources: metric('nodejs_active_resources_total'),
      streams: metric('quorate_streams_open'),
      leases: metric('quorate_leases'),
      keys: metric('quorate_index_keys'),
    },
    cpuSeconds: metric('process_cpu_seconds_total'),
  };
}

/** Other systems than Linux have no /proc, and these numbers are then 0. */
async function openFiles(pid: number): Promise<Record<'descriptors' | 'sockets', number>> {
  const directory = `/proc/${pid}/fd`;
  const files = await readdir(directory).catch(() => []);
  const targets = await Promise.all(files.map((file) => readlink(join(directory, file)).catch(() => '')));
  return {
    descriptors: targets.length,
    sockets: targets.filter((target) => target.startsWith('socket:')).length,
  };
}

async function diskUse(dataDirectory: string): Promise<Record<'log' | 'engine' | 'snapshots', number>> {
  const [log, engine, snapshots] = await Promise.all(
    ['log', 'state', 'snapshot'].map((name) => bytesBelow(join(dataDirectory, name))),
  );
  return {
    log: (log ?? 0) / mebibyte,
    engine: (engine ?? 0) / mebibyte,
    snapshots: (snapshots ?? 0) / mebibyte,
  };
}

/** The sizes of the files in a directory. Some of them may disappear meanwhile. */
export async function bytesBelow(directory: string): Promise<number> {
  const files = await readdir(directory, { recursive: true }).catch(() => []);
  const sizes = await Promise.all(
    files.map(async (file) => {
      const found = await stat(join(directory, file)).catch(() => null);
      return found?.isFile() === true ? found.size : 0;
    }),
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}
