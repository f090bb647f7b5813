import { createHistogram } from 'node:perf_hooks';
import { keyName, recordLatency, summarizeLatencies, valueOf } from '@quorate/bench';
import { QuorateClient } from '@quorate/client';
import { totalCpuMs } from '../process-usage.ts';
import type { Deployment } from './deployment.ts';
import type { LoadResult } from './load.ts';

const warmUpMs = 500;

/**
 * Measures puts through `@quorate/client`: one client, with `inFlight` calls under way. It does what benchmarks/go/load does
 * with etcd's client. It runs in this thread, so that its code stays compiled from round to round.
 */
export async function sendOwnPuts(deployment: Deployment): Promise<LoadResult> {
  const { endpoints, credentials } = deployment;
  const { inFlight, durationSeconds } = deployment.run.settings;
  await using client = new QuorateClient({
    endpoints,
    timeoutMs: 30_000,
    callsMax: inFlight,
    ...credentials?.accessOf('user'),
  });
  await putFor(warmUpMs, client, deployment);
  return await putFor(durationSeconds * 1000, client, deployment);
}

async function putFor(
  durationMs: number,
  client: QuorateClient,
  { cluster, contents, run }: Deployment,
): Promise<LoadResult> {
  const { keys, valueSizeBytes } = contents;
  const value = valueOf(valueSizeBytes);
  const latencies = createHistogram();
  const failures = { errors: 0, error: '' };
  const cpuMs = totalCpuMs(cluster);
  const startMs = performance.now();
  const putAgainAndAgain = async (): Promise<void> => {
    for (let sentMs = startMs; sentMs < startMs + durationMs; sentMs = performance.now()) {
      try {
        await client.put(keyName(Math.floor(Math.random() * keys)), value);
        recordLatency(latencies, performance.now() - sentMs);
      } catch (error) {
        failures.errors += 1;
        failures.error = String(error);
      }
    }
  };
  await Promise.all(Array.from({ length: run.settings.inFlight }, putAgainAndAgain));
  const seconds = (performance.now() - startMs) / 1000;
  const usedMs = totalCpuMs(cluster) - cpuMs;
  const { count, p50, p99 } = summarizeLatencies(latencies);
  return { seconds, requests: count, p50Us: p50, p99Us: p99, ...failures, cpuMs: usedMs };
}
