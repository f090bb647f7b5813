import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { keyPrefix } from '@quorate/bench';
import { QuorateClient } from '@quorate/client';
import { totalCpuMs } from '../process-usage.ts';
import type { Deployment } from './deployment.ts';
import { sendLoadDuring } from './load.ts';
import type { Sample } from './sample.ts';

export const historyRevisions = 200_000;

/** Its multiples spread the start revisions evenly and in a scattered order, which is the same for all systems. */
const goldenRatio = (1 + Math.sqrt(5)) / 2;

/**
 * Measures quiet watches that resume together, as after a restart of their member. Each has its own prefix and its own
 * start revision in a long history of other keys, and ends at its only event, which follows that history.
 */
export async function measureResumedWatches(deployment: Deployment, watchers: number): Promise<Sample> {
  const { cluster, credentials } = deployment;
  await using client = new QuorateClient({
    endpoints: deployment.member(await deployment.findLeader()).clientUrl,
    timeoutMs: 120_000,
    ...credentials?.accessOf('user'),
  });
  await writeHistory(deployment, client);
  // Events of earlier turns must not match.
  const turn = `${keyPrefix}resumed/${await revisionOf(client)}/`;
  const prefixes = Array.from({ length: watchers }, (_, index) => `${turn}${index}/`);
  for (const prefix of prefixes) await client.put(`${prefix}state`, prefix);
  await deployment.awaitQuiet();
  const cpuMs = totalCpuMs(cluster);
  const startMs = performance.now();
  const resume = async (prefix: string, index: number): Promise<void> => {
    const startRevision = 1 + Math.floor((((index + 1) * goldenRatio) % 1) * historyRevisions);
    for await (const event of client.watch({ prefix }, { startRevision })) {
      assert.equal(event.text(), prefix);
      return;
    }
  };
  await Promise.all(prefixes.map(resume));
  return { values: { ms: performance.now() - startMs, 'CPU ms': totalCpuMs(cluster) - cpuMs } };
}

/** Sends single puts until the store has `historyRevisions`. */
async function writeHistory(deployment: Deployment, client: QuorateClient): Promise<void> {
  const isLongEnough = async (): Promise<boolean> => (await revisionOf(client)) >= historyRevisions;
  if (await isLongEnough()) return;
  await sendLoadDuring(deployment, { operation: 'put', atLeader: true, connections: 4 }, (ended) => {
    let hasLoadEnded = false;
    void ended.then(() => {
      hasLoadEnded = true;
    });
    return deployment.retry(async () => {
      await sleep(100, undefined, { signal: deployment.run.signal });
      return hasLoadEnded || (await isLongEnough()) ? true : null;
    });
  });
}

async function revisionOf(client: QuorateClient): Promise<number> {
  return (await client.put(`${keyPrefix}resumed`, '')).revision;
}
