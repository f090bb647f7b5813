import type { Violation } from '../cluster/run-observer.ts';
import type { ProgressPlan } from '../plan/plan.ts';

/** A put, in simulated milliseconds since the start of the run. `endedMs` is null while it waits. */
export type TimedPut = { readonly askedMs: number; endedMs: number | null; error: string | null };

/** What was seen until the faults ended. */
export type ProgressRecord = {
  readonly puts: TimedPut[];
  readonly elections: { readonly atMs: number; readonly host: number }[];
  /** Whether the lease that is renewed in time still exists. */
  hasLease: boolean;
  /** Whether a majority has applied the end of the key that was due. */
  hasExpired: boolean;
};

/** The times are simulated milliseconds. */
export type ProgressFigures = {
  readonly longestWaitMs: number;
  readonly medianBeforeMs: number;
  /** Of the puts in the second after `medianBackMs`, or of all later ones if that is higher. */
  readonly medianAfterMs: number;
  readonly elections: number;
};

/** Another leader has other distances to the client and to its followers, so its median may be this much higher. */
const medianFactorMax = 3;

/** Measures the puts and elections. A put that still waits counts with its time until `nowMs`. */
export function measureProgress(plan: ProgressPlan, record: ProgressRecord, nowMs: number): ProgressFigures {
  const waitsMs = (fromMs: number, untilMs: number): number[] =>
    record.puts
      .filter(({ askedMs }) => askedMs >= fromMs && askedMs < untilMs)
      .map(({ askedMs, endedMs }) => (endedMs ?? nowMs) - askedMs);
  const backMs = plan.fromMs + (plan.medianBackMs ?? 0);
  const during = record.puts.filter(({ endedMs }) => (endedMs ?? nowMs) >= plan.fromMs);
  return {
    longestWaitMs: rounded(
      Math.max(0, ...during.map(({ askedMs, endedMs }) => (endedMs ?? nowMs) - askedMs)),
    ),
    medianBeforeMs: medianOf(waitsMs(0, plan.fromMs)),
    medianAfterMs: Math.max(medianOf(waitsMs(backMs, backMs + 1000)), medianOf(waitsMs(backMs, nowMs))),
    elections: record.elections.filter(({ atMs }) => atMs >= plan.fromMs).length,
  };
}

/** Checks that the cluster served while the faults lasted, and changed its leader no more than it had to. */
export function checkProgress(plan: ProgressPlan, record: ProgressRecord, nowMs: number): Violation | null {
  const { longestWaitMs, medianBeforeMs, medianAfterMs, elections } = measureProgress(plan, record, nowMs);
  const failed = record.puts.find(({ error }) => error !== null);
  const faults: string[] = [];
  if (!record.puts.some(({ endedMs }) => endedMs !== null && endedMs < plan.fromMs)) {
    faults.push('no put was answered before the faults');
  }
  if (failed !== undefined) faults.push(`the put at ${rounded(failed.askedMs)} ms failed: ${failed.error}`);
  if (longestWaitMs > plan.waitMaxMs) {
    faults.push(`a put waited for ${longestWaitMs} ms, and ${plan.waitMaxMs} ms are allowed`);
  }
  if (plan.medianBackMs !== null && medianAfterMs > medianBeforeMs * medianFactorMax) {
    faults.push(`the median was ${medianBeforeMs} ms, and ${medianAfterMs} ms after ${plan.medianBackMs} ms`);
  }
  if (!record.hasLease) faults.push('a lease that was renewed in time is lost');
  if (!record.hasExpired) faults.push('a key that was due did not expire');
  if (elections > plan.electionsMax) {
    faults.push(`there were ${elections} elections, and ${plan.electionsMax} are allowed`);
  }
  for (const { atMs, hosts } of plan.leaders ?? []) {
    const host = record.elections.findLast((election) => election.atMs <= atMs)?.host;
    if (host === undefined || !hosts.includes(host)) {
      const names = hosts.map((one) => `n${one + 1}`).join(' or ');
      faults.push(`${host === undefined ? 'nobody' : `n${host + 1}`} led at ${atMs} ms, and not ${names}`);
    }
  }
  if (faults.length === 0) return null;
  return { property: 'progress', explanation: `while the faults lasted, ${faults.join('; ')}` };
}

function medianOf(values: readonly number[]): number {
  return rounded(values.toSorted((one, other) => one - other)[values.length >> 1] ?? 0);
}

function rounded(ms: number): number {
  return Math.round(ms * 10) / 10;
}
