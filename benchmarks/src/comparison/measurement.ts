import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import type { Cluster } from '@quorate/bench';
import { totalCpuMs } from '../process-usage.ts';
import type { ComparisonOptions } from './comparison-options.ts';
import type { Load } from './loads.ts';

/** What one load has shown in one round. Latencies are those of successful requests, and 0 if there are none. */
export type Measurement = {
  readonly requestsPerSecond: number;
  readonly p50Us: number;
  readonly p99Us: number;
  readonly p999Us: number;
  readonly maxUs: number;
  readonly errors: number;
  /** One of the errors, or empty. */
  readonly error: string;
  /** Of all members. Null if the operating system does not tell. */
  readonly cpuUsPerRequest: number | null;
};

/** The last line of the program in benchmarks/go/load. */
type LoadResult = Omit<Measurement, 'requestsPerSecond' | 'cpuUsPerRequest'> & {
  readonly seconds: number;
  readonly requests: number;
};

/** Sends a load to the endpoints, which are members of the cluster. `program` is what `buildLoad` has built. */
export async function measureLoad(
  program: string,
  load: Load,
  cluster: Cluster,
  endpoints: readonly string[],
  options: ComparisonOptions,
  signal: AbortSignal,
): Promise<Measurement> {
  const child = spawn(
    program,
    [
      `-endpoints=${endpoints.join(',')}`,
      `-operation=${load.operation}`,
      `-connections=${load.connections}`,
      `-in-flight=${load.inFlight}`,
      `-rate=${load.rate ?? 0}`,
      `-duration=${options.durationSeconds}s`,
      `-value-size=${options.valueSizeBytes}`,
      `-keys=${options.keys}`,
    ],
    { stdio: ['ignore', 'pipe', 'pipe'], signal },
  );
  const [[code], [start, end], message] = await Promise.all([
    once(child, 'close'),
    readLines(child.stdout, cluster),
    text(child.stderr),
  ]);
  if (code !== 0 || start === undefined || end === undefined) {
    throw new Error(`${load.name}: ${message.trim()}`);
  }
  const { seconds, requests, ...latencies }: LoadResult = JSON.parse(end.line);
  const cpuMs = end.cpuMs - start.cpuMs;
  return {
    requestsPerSecond: requests / seconds,
    ...latencies,
    cpuUsPerRequest: Number.isNaN(cpuMs) || requests === 0 ? null : (cpuMs * 1000) / requests,
  };
}

/** Reads the CPU time of the members at each line: the first comes when the load begins, and the last when it ends. */
async function readLines(
  input: NodeJS.ReadableStream,
  cluster: Cluster,
): Promise<{ readonly line: string; readonly cpuMs: number }[]> {
  const lines: { line: string; cpuMs: number }[] = [];
  for await (const line of createInterface({ input })) {
    lines.push({ line, cpuMs: totalCpuMs(cluster) });
  }
  return lines;
}
