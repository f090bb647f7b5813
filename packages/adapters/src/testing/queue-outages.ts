import type { TestCluster } from 'quorate/testing';
import type { QuorateBackendOptions } from '../bullmq.ts';
import { SimulatedProgram, type SimulatedQueue } from './simulated-program.ts';

/** The beginning of the keys of the queue `q`. */
export const root = 'bullmq/bull:q/';

type Producer = {
  readonly program: SimulatedProgram;
  readonly call: <Result>(code: (queue: SimulatedQueue) => Promise<Result>) => Promise<Result>;
};

/** Starts a producer for the queue `q`, whose calls run in its process. */
export async function startProducer(
  cluster: TestCluster,
  name = 'producer',
  options: Partial<QuorateBackendOptions> = {},
): Promise<Producer> {
  const program = SimulatedProgram.start(cluster, name, options);
  const queue = program.queue('q');
  const call = async <Result>(code: (own: typeof queue) => Promise<Result>): Promise<Result> =>
    program.run(async () => code(queue));
  await call(async () => queue.waitUntilReady());
  return { program, call };
}

/** Calls `fault` when the leader has applied a number of commits that change the prefix, before it can answer the last. */
export async function atCommit(
  cluster: TestCluster,
  prefix: string,
  fault: () => void,
  count = 1,
): Promise<void> {
  const { client } = await cluster.until(() => cluster.leader);
  const { revision } = await client.rangePage({ key: 'none' });
  const revisions = new Set<number>();
  for await (const { entry } of client.watch({ prefix }, { startRevision: revision + 1 }))
    if (revisions.add(entry.modRevision).size === count) return fault();
}

export function isolateMembers(cluster: TestCluster): void {
  for (const member of cluster.members) cluster.partition(member);
}

export async function endOutage(cluster: TestCluster): Promise<void> {
  cluster.heal();
  for (const member of cluster.members) if (!member.isRunning) await cluster.restart(member);
}

/** Waits for a promise, but fails instead of hanging. */
export async function ended<Result>(cluster: TestCluster, promise: Promise<Result>): Promise<Result> {
  await cluster.until(async () => Promise.allSettled([promise]), { withinMs: 120_000 });
  return promise;
}

export const outages: Readonly<Record<string, (cluster: TestCluster) => void>> = {
  'the leader is killed': (cluster) => cluster.kill(cluster.leader ?? 'n1'),
  'the leader is cut off': (cluster) => cluster.partition(cluster.leader ?? 'n1'),
  'all members are killed': (cluster) => cluster.members.forEach((member) => cluster.kill(member)),
  'all members are cut off': isolateMembers,
};
