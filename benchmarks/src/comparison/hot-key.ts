import { createHistogram } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  clientsParty,
  keyPrefix,
  LinkProxy,
  Network,
  PreciseClock,
  recordLatency,
  summarizeLatencies,
  valueOf,
} from '@quorate/bench';
import type * as Library from '@quorate/client';
import { totalCpuMs } from '../process-usage.ts';
import type { Deployment } from './deployment.ts';
import type { LoadResult } from './load.ts';
import { type Sample, successes } from './sample.ts';

type Write = () => Promise<unknown>;

export const roundTripMs = 20;
const key = `${keyPrefix}hot`;

/**
 * Measures mixed writes to one key, from one client that reaches the leader over a slow link. The client decides which
 * writes travel together, so each version of Quorate is measured with its own. etcd has none, and its figures are unknown.
 */
export async function measureHotKey(deployment: Deployment): Promise<Sample> {
  const { system, credentials } = deployment;
  if (system.clientModule === undefined) return { values: {} };
  const library: typeof Library = await import(system.clientModule);
  const leader = deployment.member(await deployment.findLeader());
  const { protocol, port } = new URL(leader.clientUrl);
  await using clock = new PreciseClock();
  const network = new Network(clock);
  const paths = [
    { from: clientsParty, to: leader.name },
    { from: leader.name, to: clientsParty },
  ];
  network.disturb(paths, { kind: 'delay', delayMs: roundTripMs / 2 });
  await using link = await LinkProxy.forDialler(network, leader.name, Number(port), clientsParty);
  await using client = new library.QuorateClient({
    endpoints: `${protocol}//${link.endpoint}`,
    ...credentials?.accessOf('user'),
  });
  await client.put(key, '0', { timeoutMs: 30_000 }); // The connection and the login do not count.
  return successes(await sendOnSchedule(deployment, writesOf(library, client, deployment)));
}

/** The kinds of write that release 0.2.0 has. The increment follows the delete, because it needs a number or no key. */
function writesOf(
  { operation }: typeof Library,
  client: Library.QuorateClient,
  { contents }: Deployment,
): Write[] {
  const value = valueOf(contents.valueSizeBytes);
  const largeValue = valueOf(10 * 1024);
  return [
    () => client.put(key, value),
    () => client.put(key, value, { ttlSeconds: 60 }),
    () => client.put(key, largeValue, { ttlSeconds: 60 }),
    () => client.put(key, value, { previous: true }),
    () => client.transaction().then(operation.put(key, value)).commit(),
    () => client.delete(key),
    () => client.increment(key),
  ];
}

/** Begins the writes in turn, without waiting for answers. The time runs until the last of them has ended. */
async function sendOnSchedule({ cluster, run }: Deployment, writes: readonly Write[]): Promise<LoadResult> {
  const { rate, durationSeconds } = run.settings;
  const latencies = createHistogram();
  const failures = { errors: 0, error: '' };
  const send = async (write: Write): Promise<void> => {
    const sentMs = performance.now();
    try {
      await write();
      recordLatency(latencies, performance.now() - sentMs);
    } catch (error) {
      failures.errors += 1;
      failures.error = String(error);
    }
  };
  const calls: Promise<void>[] = [];
  const cpuMs = totalCpuMs(cluster);
  const startMs = performance.now();
  while (calls.length < rate * durationSeconds) {
    for (const write of writes) {
      const waitMs = startMs + (calls.length * 1000) / rate - performance.now();
      if (waitMs > 0) await sleep(waitMs, undefined, { signal: run.signal });
      calls.push(send(write));
    }
  }
  await Promise.all(calls);
  const seconds = (performance.now() - startMs) / 1000;
  const usedMs = totalCpuMs(cluster) - cpuMs;
  const { count, p50, p99 } = summarizeLatencies(latencies);
  return { seconds, requests: count, p50Us: p50, p99Us: p99, ...failures, cpuMs: usedMs };
}
