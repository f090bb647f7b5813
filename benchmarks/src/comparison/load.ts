import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { totalCpuMs } from '../process-usage.ts';
import type { Deployment } from './deployment.ts';

/** Requests through etcd's client. benchmarks/go/load defines the operations. */
export type Load = {
  readonly operation:
    | 'put'
    | 'get'
    | 'get-serializable'
    | 'keep-alive'
    | 'list'
    | 'descending-list'
    | 'range'
    | 'update'
    | 'watch'
    | 'fill';
  /** Whether only the leader gets them. Default: the connections are spread over all members, from the leader on. */
  readonly atLeader?: boolean;
  /** Whether only one follower gets them. */
  readonly atFollower?: boolean;
  /** Default: that of the settings, as for `inFlight`. */
  readonly connections?: number;
  readonly inFlight?: number;
  /** Requests a second, which begin on schedule. Without it, each answer begins the next request. */
  readonly rate?: number;
  /** Default: all keys of the store. */
  readonly keys?: number;
  readonly watchers?: number;
};

/** What a load has shown. Counts and latencies are those of successful requests. */
export type LoadResult = {
  readonly seconds: number;
  readonly requests: number;
  readonly p50Us: number;
  readonly p99Us: number;
  readonly errors: number;
  /** One of the errors, or empty. */
  readonly error: string;
  /** Of all members. NaN if the operating system does not tell. */
  readonly cpuMs: number;
};

export function steadyPuts({ run }: Deployment, rate = run.settings.rate): Load {
  return { operation: 'put', atLeader: true, connections: 1, inFlight: 1, rate };
}

/** Under a full load, the members should get at least half a core. */
const cpuShareMin = 0.5;
const turnStretchMax = 5;

/**
 * Sends a load for one turn. On a busy machine the turn of a full load lasts longer, until the members have had their CPU
 * time. Otherwise a few requests to cold code would make the figures.
 */
export async function sendLoad(deployment: Deployment, load: Load): Promise<LoadResult> {
  const { settings, signal } = deployment.run;
  const durationMs = settings.durationSeconds * 1000;
  const [result] = await sendLoadDuring(deployment, load, async () => {
    const enoughCpuMs =
      totalCpuMs(deployment.cluster) + (load.rate === undefined ? durationMs * cpuShareMin : 0);
    const deadlineMs = performance.now() + durationMs * turnStretchMax;
    await sleep(durationMs, undefined, { signal });
    while (totalCpuMs(deployment.cluster) < enoughCpuMs && performance.now() < deadlineMs) {
      await sleep(100, undefined, { signal });
    }
  });
  return result;
}

/** Writes every key once, in scattered order. */
export async function fill(deployment: Deployment): Promise<void> {
  const load: Load = { operation: 'fill', atLeader: true, connections: 4, inFlight: 64 };
  const [{ errors, error }] = await sendLoadDuring(deployment, load, (ended) => ended);
  if (errors > 0) throw new Error(`cannot fill ${deployment.system.name}: ${error}`);
}

/** Calls `work` when the connections are open, and sends the load until it is done. Resolves to the results of both. */
export async function sendLoadDuring<T>(
  deployment: Deployment,
  load: Load,
  work: (ended: Promise<unknown>) => Promise<T>,
): Promise<[LoadResult, T]> {
  const { cluster, run, system } = deployment;
  assert(run.program !== undefined, 'this run has not built the load');
  using child = spawn(run.program, await flagsOf(deployment, load), { signal: run.signal });
  const ended = Promise.all([text(child.stderr), once(child, 'close')]).then(([message]) => message, String);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const nextLine = async (): Promise<string> => {
    const line = await lines.next();
    if (line.done !== true) return line.value;
    cluster.assertRunning(); // A member that ended explains more.
    throw new Error(`${system.name}, ${load.operation}: ${(await ended).trim()}`);
  };
  await nextLine();
  const cpuStartMs = totalCpuMs(cluster);
  const outcome = await work(ended);
  child.stdin.destroy();
  const result: Omit<LoadResult, 'cpuMs'> = JSON.parse(await nextLine());
  return [{ ...result, cpuMs: totalCpuMs(cluster) - cpuStartMs }, outcome];
}

async function flagsOf(deployment: Deployment, load: Load): Promise<string[]> {
  const { endpoints, contents, credentials, run } = deployment;
  const leader = await deployment.findLeader();
  const fromLeader = [...endpoints.slice(leader), ...endpoints.slice(0, leader)];
  const only = load.atLeader === true ? fromLeader[0] : load.atFollower === true ? fromLeader.at(-1) : null;
  return [
    `-endpoints=${only ?? fromLeader.join()}`,
    `-operation=${load.operation}`,
    `-connections=${load.connections ?? run.settings.connections}`,
    `-in-flight=${load.inFlight ?? run.settings.inFlight}`,
    `-rate=${load.rate ?? 0}`,
    `-watchers=${load.watchers ?? 0}`,
    `-value-size=${contents.valueSizeBytes}`,
    `-keys=${load.keys ?? contents.keys}`,
    ...(credentials?.loadFlags ?? []),
  ];
}
