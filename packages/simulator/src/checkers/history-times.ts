import { decodeCommand, thisMember } from '@quorate/kv';
import type { Entry, Input, Output, RaftCore } from '@quorate/raft';
import type { MemberIdentity, RunObserver, Violation } from '../cluster/run-observer.ts';
import { wallOriginMs } from '../host/simulated-clock.ts';
import type { RunPlan } from '../plan/plan.ts';

/**
 * Marks of time name only revisions that exist. While the clocks are right, none dates a revision before its commit or in the
 * future, and no member compacts a state within the retention, unless a quota demands it.
 */
export class HistoryTimes implements RunObserver {
  readonly #plan: RunPlan;
  readonly #nowUs: () => number;
  /** The true date at which the first member knew each index to be committed. */
  readonly #committedMs: number[] = [];

  constructor(plan: RunPlan, nowUs: () => number) {
    this.#plan = plan;
    this.#nowUs = nowUs;
  }

  coreStepped(_member: MemberIdentity, _core: RaftCore, _input: Input, { entriesToApply }: Output): void {
    for (const { index } of entriesToApply) this.#committedMs[index] ??= wallOriginMs + this.#nowUs() / 1000;
  }

  /** `revisions` has the revision after each of the `entries`, which begin with index 1. */
  judge(entries: readonly Entry[], revisions: readonly number[]): Violation | null {
    const madeMs = [0, 0];
    for (const [at, entry] of entries.entries()) {
      const nowMs = this.#committedMs[entry.index] ?? 0;
      while (madeMs.length <= (revisions[at] ?? 0)) madeMs.push(nowMs);
      const fault = entry.kind === 'command' ? this.#faultOf(entry.data, madeMs, nowMs) : null;
      if (fault !== null) return { property: 'history-times', explanation: `entry ${entry.index} ${fault}` };
    }
    return null;
  }

  get #areClocksRight(): boolean {
    return (
      this.#plan.clockRates.every((rate) => rate === 1) && !this.#plan.faults.some((fault) => 'byMs' in fault)
    );
  }

  #faultOf(data: Uint8Array, madeMs: readonly number[], nowMs: number): string | null {
    const { body, author } = decodeCommand(data);
    if (body.$case === 'markTimes') {
      for (const { revision, dateMs } of body.markTimes.marks) {
        const fromMs = madeMs[revision];
        if (fromMs === undefined) return `marks revision ${revision}, which does not exist`;
        if (this.#areClocksRight && (dateMs < fromMs - 1 || dateMs > nowMs + 2))
          return `of ${nowMs} dates revision ${revision} at ${dateMs}, which was committed at ${fromMs}`;
      }
    }
    const { retention, quotaBytes } = this.#plan;
    if (body.$case !== 'compaction' || author !== thisMember || quotaBytes !== undefined) return null;
    if (retention === undefined) return 'compacts without a retention';
    const { revision } = body.compaction;
    const ageMs = nowMs - (madeMs[revision] ?? nowMs);
    const isEarly =
      retention.mode === 'revision'
        ? madeMs.length - 1 - revision < retention.revisions
        : this.#areClocksRight && ageMs < retention.retentionMs - 1;
    return isEarly
      ? `compacts at revision ${revision}, which is ${ageMs} ms old and within the retention`
      : null;
  }
}
