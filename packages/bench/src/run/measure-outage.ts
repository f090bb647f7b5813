import assert from 'node:assert/strict';
import { nowMs } from '../clock/now.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { readLeaderChanges } from '../cluster/usage.ts';
import type { Load, LoadResult } from '../load/load.ts';
import { type FaultKind, injectFault } from './fault.ts';
import { Probe, type ProbeResult } from './probe.ts';
import { recoveryOf } from './recovery.ts';
import type { Outage } from './result.ts';

/** The load is measured for so long before the fault. */
export const quietMs = 1_000;
const timelineIntervalMs = 10;

/**
 * Does harm to a member under load, measures for `durationMs`, and ends the fault. Requests that were in flight at the
 * fault are measured, too.
 */
export async function measureOutage(parts: {
  readonly cluster: Cluster;
  /** The position of the member. */
  readonly member: number;
  readonly fault: FaultKind;
  readonly load: Load;
  readonly durationMs: number;
  readonly wait: (durationMs: number) => Promise<void>;
}): Promise<Outage> {
  const { cluster, member, fault, load, durationMs, wait } = parts;
  // Another member counts the changes of leader, because the harmed one may not answer.
  const witness = cluster.endpoints.find((_, index) => index !== member);
  const readChanges = async (): Promise<number> => (witness === undefined ? 0 : readLeaderChanges(witness));
  const changesBefore = await readChanges();
  await using probe = await Probe.start(cluster.endpoints);
  let faultMs = 0;
  let endFault = async (): Promise<void> => undefined;
  let seen: Promise<[ProbeResult, number]> | undefined;
  let figures: LoadResult;
  try {
    figures = await load.during(async () => {
      await wait(quietMs);
      endFault = await injectFault(cluster, member, fault);
      faultMs = nowMs();
      await wait(durationMs);
      seen = Promise.all([probe.stop(), readChanges()]);
    });
  } finally {
    await endFault();
  }
  const { latencies, errors } = figures;
  assert(seen !== undefined);
  const [{ samples, isLeaseKept }, changesAfter] = await seen;
  const endMs = faultMs + durationMs;
  const gap = load.timeline.longestGap(faultMs, endMs);
  return {
    gapMs: Math.round(gap.lengthMs),
    gapStartMs: Math.round(gap.startMs - faultMs),
    isOpen: gap.startMs + gap.lengthMs >= endMs,
    answered: Object.values(latencies).reduce((sum, { count }) => sum + count, 0),
    errors,
    timeline: load.timeline.counts(faultMs - quietMs, endMs, timelineIntervalMs),
    ...recoveryOf(samples, faultMs, endMs),
    leaderChanges: Number.isNaN(changesAfter - changesBefore) ? null : changesAfter - changesBefore,
    isLeaseKept,
  };
}
