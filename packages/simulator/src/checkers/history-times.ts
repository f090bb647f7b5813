import { toBackupEntry } from '@quorate/backup';
import { decodeCommand, type DecodedCommand, thisMember } from '@quorate/kv';
import type { Entry, Input, Output, RaftCore } from '@quorate/raft';
import type { MemberIdentity, RunObserver, Violation } from '../cluster/run-observer.ts';
import { wallOriginMs } from '../host/simulated-clock.ts';
import type { RunPlan } from '../plan/plan.ts';

/**
 * After the first timestamp, each command has that of the millisecond in which its leader logged it, by the clock of some host.
 * While the clocks are right, no member compacts a state within the retention, unless a quota demands it.
 */
export class HistoryTimes implements RunObserver {
  readonly #plan: RunPlan;
  readonly #nowUs: () => number;
  /** The true time at which the first member knew each index to be committed. */
  readonly #committedMs: number[] = [];

  /** The true time at which a leader appended each proposal, by term and index. */
  readonly #loggedMs = new Map<string, number>();

  constructor(plan: RunPlan, nowUs: () => number) {
    this.#plan = plan;
    this.#nowUs = nowUs;
  }

  coreStepped(
    _member: MemberIdentity,
    _core: RaftCore,
    input: Input,
    { entriesToApply, persist }: Output,
  ): void {
    if (
      input.type === 'propose' ||
      (input.type === 'message' && input.message.type === 'forwarded-proposals')
    ) {
      for (const { term, index } of persist?.entries ?? [])
        this.#loggedMs.set(`${term}/${index}`, wallOriginMs + this.#nowUs() / 1000);
    }
    for (const { index } of entriesToApply) this.#committedMs[index] ??= wallOriginMs + this.#nowUs() / 1000;
  }

  /** `revisions` has the revision after each of the `entries`, which begin with index 1. */
  judge(entries: readonly Entry[], revisions: readonly number[]): Violation | null {
    let madeMs = [0, 0];
    let stampMs: number | undefined;
    for (const [at, entry] of entries.entries()) {
      const nowMs = this.#committedMs[entry.index] ?? 0;
      const command = entry.kind === 'command' ? decodeCommand(entry.data) : null;
      const isFirst = stampMs === undefined;
      stampMs = command?.timestampMs ?? stampMs;
      const loggedMs = stampMs === undefined ? undefined : this.#loggedMs.get(`${entry.term}/${entry.index}`);
      // From the first timestamp on, the time of logging counts, and the entries before it were logged no later.
      if (isFirst && loggedMs !== undefined) madeMs = madeMs.map((each) => Math.min(each, loggedMs));
      while (madeMs.length <= (revisions[at] ?? 0)) madeMs.push(loggedMs ?? nowMs);
      if (command === null || toBackupEntry(entry).data === null) continue;
      const fault = this.#wrongTimestamp(stampMs, loggedMs) ?? this.#faultOf(command, madeMs, nowMs);
      if (fault !== null) return { property: 'history-times', explanation: `entry ${entry.index} ${fault}` };
    }
    return null;
  }

  get #areClocksRight(): boolean {
    return (
      this.#plan.clockRates.every((rate) => rate === 1) && !this.#plan.faults.some((fault) => 'byMs' in fault)
    );
  }

  #wrongTimestamp(stampMs: number | undefined, loggedMs: number | undefined): string | null {
    if (stampMs === undefined || loggedMs === undefined) return null;
    const errorMs = this.#plan.faults.reduce(
      // A ping compares two clocks to about a second.
      (sum, fault) =>
        sum + ('byMs' in fault && wallOriginMs + fault.atMs <= loggedMs ? Math.abs(fault.byMs) + 1500 : 0),
      0,
    );
    return Math.abs(stampMs - Math.floor(loggedMs) - 1) <= errorMs
      ? null
      : `has the timestamp ${stampMs}, and was logged at ${loggedMs}`;
  }

  #faultOf({ body, author }: DecodedCommand, madeMs: readonly number[], nowMs: number): string | null {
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
