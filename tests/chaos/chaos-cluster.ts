import { clientsParty, LinkProxy, Network, PreciseClock } from '@quorate/bench';
import { latestRelease, Release } from '../system/harness/releases.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import type { ChaosOptions } from './chaos-options.ts';

export type ChaosCluster = {
  readonly cluster: TestCluster;
  readonly network: Network;
  /** For each member, the endpoint of the proxy through which clients reach it. */
  readonly doors: readonly string[];
};

/** Fast heartbeats and a short log, so that a member needs a snapshot after a second of absence. */
const memberFlags = [
  '--heartbeat-interval=50',
  '--snapshot-count=100',
  '--snapshot-catchup-entries=10',
  '--log-level=info',
];

const mortalThreads = new URL('./mortal-threads.ts', import.meta.url).href;

/** Starts members with proxies between them and in front of them. `stack` owns them all. */
export async function startChaosCluster(
  options: ChaosOptions,
  stack: AsyncDisposableStack,
  flags: readonly string[] = [],
): Promise<ChaosCluster> {
  const network = new Network(stack.use(new PreciseClock()));
  const cluster = await TestCluster.prepare({
    members: options.members,
    electionTimeoutMs: 500,
    flags: [
      ...memberFlags,
      ...flags,
      `--engine=${options.engine}`,
      `--replication=${options.replication}`,
      `--reads=${options.reads}`,
    ],
    // An old member that starts late would otherwise find a cluster version that it does not understand.
    flagsOf: (index) =>
      options.oldMembers > 0 && index >= options.oldMembers ? ['--hold-cluster-version'] : [],
    environment: { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --import=${mortalThreads}` },
    exposePeer: async (name, port) => stack.use(await LinkProxy.forPeers(network, name, port)).port,
  });
  stack.use(cluster);
  const doors: string[] = [];
  for (const { name, plan } of cluster.members) {
    const proxy = await LinkProxy.forDialler(network, name, plan.clientPort, clientsParty);
    doors.push(stack.use(proxy).endpoint);
  }
  for (const member of cluster.members.slice(0, options.oldMembers)) {
    member.command = (await Release.of(latestRelease)).command;
  }
  for (const member of cluster.members) {
    member.start();
  }
  await cluster.leader();
  for (const member of cluster.members) {
    network.introduce((await cluster.status(member)).memberId, member.name);
  }
  return { cluster, network, doors };
}
