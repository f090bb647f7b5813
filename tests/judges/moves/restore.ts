import assert from 'node:assert/strict';
import { quorateArguments, succeed } from '../../system/harness/command.ts';
import { eventually, HopelessError } from '../../system/harness/eventually.ts';
import type { TestCluster } from '../../system/harness/test-cluster.ts';

/** Runs `quorate`, which must succeed. Returns its output. */
export async function quorateSucceeds(...args: readonly string[]): Promise<string> {
  return (await succeed(process.execPath, [...quorateArguments, ...args])).stdout;
}

/** Restores each member of a prepared cluster from a file, and starts them. */
export async function startFrom(file: string, cluster: TestCluster): Promise<void> {
  const initialCluster = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  for (const { name, plan } of cluster.members) {
    const flags = [
      `--name=${name}`,
      `--data-dir=${plan.dataDirectory}`,
      `--initial-cluster=${initialCluster}`,
    ];
    await quorateSucceeds('snapshot', 'restore', file, '--bump-revision=0', ...flags);
  }
  // The client of the cluster has no login, so it cannot ask for the status.
  for (const member of cluster.members) member.start();
  for (const member of cluster.members) {
    await eventually(`${member.name} is ready`, async () => {
      if (!member.isRunning) throw new HopelessError(member.lastOutput());
      const response = await fetch(`${member.clientUrl}/readyz`);
      assert(response.ok, await response.text());
    });
  }
}
