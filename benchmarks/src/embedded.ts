import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openMember } from 'quorate';
import { Cluster, describeMachine, keyName, valueOf } from '@quorate/bench';
import { awaitLeader } from '@quorate/bench/internal';
import { QuorateClient } from '@quorate/client';
import { measureSpeed, median, type Speed } from './speed.ts';
import { chooseSystems } from './systems.ts';
import { table } from './table.ts';

/**
 * Compares a member inside this process with a server in a process of its own, which has a second thread. Both are alone
 * in their clusters.
 */

const rounds = 3;
const value = valueOf(256);
const loads = [1, 100, 1_000];

async function compare(
  embedded: QuorateClient,
  network: QuorateClient,
  server: number | undefined,
): Promise<string[][]> {
  const requests = {
    puts: (client: QuorateClient) => (number: number) => client.put(keyName(number), value),
    gets: (client: QuorateClient) => (number: number) => client.get(keyName(number)),
  };
  const rows: string[][] = [];
  for (const [name, requestOf] of Object.entries(requests)) {
    for (const inFlight of loads) {
      const speeds: [embedded: Speed, network: Speed][] = [];
      // The first round warms up.
      for (let round = 0; round <= rounds; round += 1) {
        speeds.push([
          await measureSpeed(requestOf(embedded), inFlight),
          await measureSpeed(requestOf(network), inFlight, server),
        ]);
      }
      speeds.shift();
      rows.push([
        name,
        String(inFlight),
        median(speeds.map(([speed]) => speed.perSecond)).toFixed(0),
        median(speeds.map(([, speed]) => speed.perSecond)).toFixed(0),
        median(speeds.map(([own, other]) => own.perSecond / other.perSecond)).toFixed(2),
        median(speeds.map(([speed]) => speed.cpuUs)).toFixed(0),
        median(speeds.map(([, speed]) => speed.cpuUs)).toFixed(0),
      ]);
    }
  }
  return rows;
}

async function main(): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-bench-'));
  const [system] = chooseSystems({ etcd: false, engine: 'sqlite' });
  if (system === undefined) throw new Error('there is no system to measure');
  try {
    await using cluster = await Cluster.start({ directory, members: 1, system });
    await awaitLeader(cluster, new AbortController().signal);
    await using network = new QuorateClient({ endpoints: cluster.endpoints });
    await using member = await openMember({ dataDir: join(directory, 'embedded') });
    const rows = await compare(member.client, network, cluster.pids[0]);
    const { cpu, node } = describeMachine();
    console.log(`${cpu}, Node.js ${node}; one member\n`);
    console.log(table(['', 'under way', 'embedded /s', 'server /s', 'ratio', 'CPU us', 'CPU us'], rows));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

main().catch((error: unknown) => {
  console.error(error instanceof Error ? `benchmark: ${error.message}` : error);
  process.exitCode = 1;
});
