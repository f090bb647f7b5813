import type { MonotonicMs } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Clock } from '../ports.ts';
import type { LogTimes } from './log-times.ts';
import type { LoopStalls } from './loop-stalls.ts';

/** Where a request can wait in a member. docs/operating/troubleshooting.md explains each. */
export type Stage = 'admission' | 'login' | 'queue' | 'flush' | 'replication' | 'apply' | 'event-loop';

/** The milliseconds of each stage. */
export type StageTimes = Record<Stage, number>;

/** What all calls of a member share. */
export type StageSources = {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Undefined if the member has no log. */
  readonly log: LogTimes | undefined;
  readonly stalls: Pick<LoopStalls, 'withinMs'>;
};

/**
 * A wait for the log, which is divided into stages afterwards by the times of one entry.
 *
 * - `write`: for its own entry.
 * - `read`: for a read index, and then for the entry at that index.
 * - `ordering`: for the entry in which this leader orders one-round-trip writes.
 */
export type LogWait = 'write' | 'read' | 'ordering';

/** A shorter stage counts towards the next one. So a fast request needs no accounting and no allocation. */
const stageMinMs = 5;

/** The stages of a call, or undefined if nobody times it. They are no part of the public type `Call`. */
export function stagesOf(call: Call): CallStages | undefined {
  return (call as { readonly stages?: CallStages }).stages;
}

/**
 * Where one call has spent its time. It begins in the stage `queue`. Time in which the event loop was blocked counts as
 * `event-loop` in any stage, because the member cannot handle an answer of a disk or a peer then.
 */
export class CallStages {
  /** For how long the request may have waited in its socket before it began. */
  readonly unreadMs: number;
  readonly #sources: StageSources;
  #stage: Stage = 'queue';
  #wait: LogWait | null = null;
  /** The entry that ends the wait, once it is known. */
  #index: number | null = null;
  /** When a read has got its index. */
  #confirmedMs: MonotonicMs = 0;
  /** The time up to this moment is already counted in `#times`. */
  #sinceMs: MonotonicMs;
  #times: StageTimes | null = null;

  constructor(sources: StageSources, startedMs: MonotonicMs, unreadMs: number) {
    this.#sources = sources;
    this.#sinceMs = startedMs;
    this.unreadMs = unreadMs;
  }

  enter(stage: Stage): void {
    if (stage === this.#stage && this.#wait === null) return;
    this.#endStage();
    this.#stage = stage;
    this.#wait = null;
  }

  /** Begins a wait for the log. A request that is sent again, as after an election, stays in its first wait. */
  awaitLog(wait: LogWait): void {
    if (this.#wait === wait && this.#index === null) return;
    this.#endStage();
    this.#wait = wait;
    this.#index = null;
  }

  /** Names the entry that the call waits for, or has waited for. */
  awaitEntry(index: number): void {
    this.#index = index;
    if (this.#wait === 'read') this.#confirmedMs = this.#sources.clock.monotonicMs();
  }

  /** The stages until now. The result changes if the call goes on. */
  read(nowMs: MonotonicMs): Readonly<StageTimes> {
    return this.#addUp(nowMs);
  }

  #endStage(): void {
    const nowMs = this.#sources.clock.monotonicMs();
    if (nowMs - this.#sinceMs >= stageMinMs) this.#addUp(nowMs);
  }

  #addUp(nowMs: MonotonicMs): StageTimes {
    const { log } = this.#sources;
    const times = (this.#times ??= noTimes(this.unreadMs));
    const spend = (stage: Stage, untilMs: MonotonicMs): void =>
      this.#spend(times, stage, Math.min(untilMs, nowMs));
    if (this.#wait === null || log === undefined) {
      spend(this.#stage, nowMs);
      return times;
    }
    const index = this.#index ?? log.nextIndex;
    if (this.#wait === 'read') spend('replication', this.#index === null ? nowMs : this.#confirmedMs);
    // A follower gets the entry from the leader. The leader has it at once.
    if (this.#wait !== 'ordering') spend('replication', log.appended.reachedMs(index));
    // Replication overlaps with the flush, so only the time beyond the flush counts as replication.
    spend('flush', log.flushed.reachedMs(index));
    spend('replication', log.committed.reachedMs(index));
    spend('apply', nowMs);
    return times;
  }

  #spend(times: StageTimes, stage: Stage, untilMs: MonotonicMs): void {
    const { log, stalls } = this.#sources;
    const sinceMs = this.#sinceMs;
    if (untilMs <= sinceMs) return;
    // A long apply blocks the event loop too, but its cause is known.
    const applyMs = log?.longApplies.withinMs(sinceMs, untilMs) ?? 0;
    const blockedMs = Math.max(applyMs, stalls.withinMs(sinceMs, untilMs));
    times.apply += applyMs;
    times['event-loop'] += blockedMs - applyMs;
    times[stage] += untilMs - sinceMs - blockedMs;
    this.#sinceMs = untilMs;
  }
}

function noTimes(unreadMs: number): StageTimes {
  return { admission: 0, login: 0, queue: 0, flush: 0, replication: 0, apply: 0, 'event-loop': unreadMs };
}
