import { createHistogram } from 'node:perf_hooks';
import { type Cluster, keyName, recordLatency, summarizeLatencies, valueOf } from '@quorate/bench';
import { QuorateClient } from '@quorate/client';
import { totalCpuMs } from '../process-usage.ts';
import type { ComparisonOptions } from './comparison-options.ts';
import type { Measurement } from './measurement.ts';

const warmUpMs = 500;

/**
 * Measures puts through `@quorate/client`: one client, with `inFlight` calls under way. It does what benchmarks/go/load does
 * with etcd's client. It runs in this thread, so that its code stays compiled from round to round.
 */
export async function measureOwnClient(cluster: Cluster, options: ComparisonOptions): Promise<Measurement> {
  const { endpoints } = cluster;
  await using client = new QuorateClient({ endpoints, timeoutMs: 30_000, callsMax: options.inFlight });
  await putFor(warmUpMs, client, cluster, options);
  return await putFor(options.durationSeconds * 1000, client, cluster, options);
}

async function putFor(
  durationMs: number,
  client: QuorateClient,
  cluster: Cluster,
  { inFlight, keys, valueSizeBytes }: ComparisonOptions,
): Promise<Measurement> {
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
  await Promise.all(Array.from({ length: inFlight }, putAgainAndAgain));
  const seconds = (performance.now() - startMs) / 1000;
  const usedMs = totalCpuMs(cluster) - cpuMs;
  const { count, p50, p99, p999, max } = summarizeLatencies(latencies);
  return {
    requestsPerSecond: count / seconds,
    p50Us: p50,
    p99Us: p99,
    p999Us: p999,
    maxUs: max,
    ...failures,
    cpuUsPerRequest: Number.isNaN(usedMs) || count === 0 ? null : (usedMs * 1000) / count,
  };
}
