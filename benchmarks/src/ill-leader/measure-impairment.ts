import { setTimeout as sleep } from 'node:timers/promises';
import {
  AnswerCounts,
  awaitLeader,
  type Cluster,
  type FaultKind,
  injectFault,
  nowMs,
  type Probe,
  readLeaderChanges,
  type Recovery,
  recoveryOf,
} from '@quorate/bench';

/** A client that puts every 20 ms and keeps a lease alive. `leader` is an index of `endpoints`. */
export type StartProbe = (
  endpoints: readonly string[],
  leader: number,
) => Promise<Pick<Probe, 'stop'> & AsyncDisposable>;

export type Impairment = Recovery & {
  /** The longest time without an answer. */
  readonly gapMs: number;
  readonly leaderChanges: number;
  readonly isLeaseKept: boolean;
};

/** Members and clients learn in this time what is normal. */
const quietMs = 3_000;
const faultLastsMs = 7_000;

/** Makes the leader unhealthy while a probe runs, and ends the fault. */
export async function measureImpairment(
  cluster: Cluster,
  fault: FaultKind,
  start: StartProbe,
): Promise<Impairment> {
  const never = new AbortController().signal;
  await using probe = await start(cluster.endpoints, (await awaitLeader(cluster, never)).leader);
  await sleep(quietMs);
  const { leader } = await awaitLeader(cluster, never);
  const witness = cluster.endpoints.at(leader - 1) ?? '';
  const changesBefore = await readLeaderChanges(witness);
  const endFault = await injectFault(cluster, leader, fault);
  const faultMs = nowMs();
  await sleep(faultLastsMs);
  const endMs = nowMs();
  const leaderChanges = (await readLeaderChanges(witness)) - changesBefore;
  const [{ samples, isLeaseKept }] = await Promise.all([probe.stop(), endFault()]);
  const answers = new AnswerCounts(faultMs);
  for (const { startMs, latencyMs } of samples) answers.record(startMs + latencyMs);
  const gapMs = answers.longestGap(faultMs, endMs).lengthMs;
  return { ...recoveryOf(samples, faultMs, endMs), gapMs, leaderChanges, isLeaseKept };
}
