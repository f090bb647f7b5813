import assert from 'node:assert/strict';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { keyPrefix } from '@quorate/bench';
import { QuorateError } from '@quorate/client';
import { totalCpuMs } from '../process-usage.ts';
import type { Deployment } from './deployment.ts';
import { fill, sendLoadDuring, steadyPuts } from './load.ts';
import { latency, type Sample } from './sample.ts';

const membershipAttemptsMax = 120;

/** Measures puts while the leader's snapshot is saved to the members' disk, as by `snapshot save`. */
export async function measureSnapshot(deployment: Deployment): Promise<Sample> {
  const leader = await deployment.findLeader();
  await using client = deployment.connectAsRoot(leader);
  await using file = await open(join(deployment.directory, 'saved-snapshot'), 'w');
  return await measurePutsDuring(deployment, async () => {
    const parts = client.snapshot({
      endpoint: deployment.member(leader).clientUrl,
      signal: deployment.run.signal,
    });
    for await (const { bytes } of parts) await file.write(bytes);
    await file.sync();
  });
}

/** Writes every key again, and measures puts until the leader has removed the old versions. */
export async function measureCompaction(deployment: Deployment): Promise<Sample> {
  await fill(deployment);
  await deployment.awaitQuiet();
  const leader = await deployment.findLeader();
  await using client = deployment.connectAsRoot(leader);
  const { revision } = await client.status(deployment.member(leader).clientUrl);
  return await measurePutsDuring(deployment, () =>
    client.compact(revision, { physical: true, signal: deployment.run.signal }),
  );
}

async function measurePutsDuring(deployment: Deployment, work: () => Promise<unknown>): Promise<Sample> {
  const [puts, seconds] = await sendLoadDuring(deployment, steadyPuts(deployment), () => secondsOf(work));
  return latency(puts, { values: { seconds, 'CPU s': puts.cpuMs / 1000 } });
}

/** Ends a follower, and measures its next start. */
export async function measureRestart(deployment: Deployment, signal: 'SIGKILL' | 'SIGTERM'): Promise<Sample> {
  const follower = ((await deployment.findLeader()) + 1) % deployment.endpoints.length;
  await deployment.cluster.stopMember(follower, signal);
  return await measureStart(deployment, follower);
}

/** Replaces a follower by a member without data, and measures its start. */
export async function measureNewMember(deployment: Deployment): Promise<Sample> {
  const { cluster, run } = deployment;
  const leader = await deployment.findLeader();
  const follower = (leader + 2) % cluster.plans.length;
  const { peerUrl } = deployment.member(follower);
  await using client = deployment.connectAsRoot(leader);
  const old = (await client.members()).find(({ peerUrls }) => peerUrls.includes(peerUrl));
  assert(old !== undefined, `no member has ${peerUrl}`);
  // In an idle cluster, a member of etcd 3.7 that takes long to load a snapshot never begins to serve.
  const [puts, { values }] = await sendLoadDuring(deployment, steadyPuts(deployment, 10), async () => {
    await changeMembers(() => client.removeMember(old.id), run.signal);
    await cluster.stopMember(follower, 'SIGKILL');
    await cluster.wipeMember(follower);
    await changeMembers(() => client.addMember([peerUrl]), run.signal);
    return await measureStart(deployment, follower);
  });
  return { values, loads: [puts] };
}

/** The time until a member answers a linearizable read, and the CPU time of all members meanwhile. */
async function measureStart(deployment: Deployment, index: number): Promise<Sample> {
  const { cluster, contents } = deployment;
  cluster.startMember(index);
  const cpuStartMs = totalCpuMs(cluster);
  const seconds = await secondsOf(() => deployment.awaitServing(index));
  const cpuMs = totalCpuMs(cluster) - cpuStartMs;
  await using client = deployment.connectAsRoot(index);
  const keys = await client.count({ prefix: keyPrefix }, { serializable: true });
  assert.equal(keys, contents.keys, 'a member serves before it has all keys');
  return { values: { seconds, 'CPU s': cpuMs / 1000 } };
}

/** etcd refuses changes of membership until all members have been connected for a while. */
async function changeMembers(change: () => Promise<unknown>, signal: AbortSignal): Promise<unknown> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await change();
    } catch (error) {
      if (!(error instanceof QuorateError) || attempt === membershipAttemptsMax) throw error;
      await sleep(500, undefined, { signal });
    }
  }
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1000;
}
