import { type CommandBody, type HistoryMeter, StoreError, takesSpace, thisMember } from '@quorate/kv';
import { AlarmType, CompactionRequest, reserveLevels } from '@quorate/protocol';
import type { MonotonicMs } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';
import type { Timer } from '../ports.ts';
import { QuotaMeter } from './quota-meter.ts';
import { Reserve } from './reserve.ts';

/**
 * The leader compacts when it uses this part of its quota. Followers wait longer, so that usually only one member
 * measures.
 */
const leaderStartRatio = 0.8;
const followerStartRatio = 0.85;
/** The part of the quota that is in use after a compaction, if the live data allows it. */
const targetRatio = 0.7;
/** The alarm NOSPACE is cleared when no more than this part of the quota is used. Above it, making room is urgent. */
export const roomAgainRatio = 0.9;
/** Less history than this part of the quota is not worth a compaction, which visits every key. */
const historyMinRatio = 0.01;
/** A record may take this many times its size in an engine, whose pages can be a quarter full. */
const engineOverheadMax = 4;
/** The most records to measure or to remove in one slice of a few milliseconds, and the pause between urgent slices. */
const sliceMaxRecords = 512;
const slicePauseMs = 1;
/** This many changes are measured for each new change, so that measuring is faster than writing. */
const measuredPerWritten = 8;
/** The most new records of one iteration that add to its work. */
const writtenMaxRecords = 2048;
/**
 * A large compaction is made in steps. Records are removed key by key, so pages become free only near the end of a
 * step, and held writes wait for that. Each step visits every key, so the step size grows with the number of keys.
 */
const stepMinBytes = 2 * 1024 * 1024;
const stepBytesPerKey = 64;
/** The part of `historyMaxVersions` that stays after a compaction for the sake of memory. */
const indexTargetRatio = 7 / 8;
/**
 * The newest revision is not compacted for this long. Otherwise a script that deletes keys and then compacts would
 * fail.
 */
const newestRevisionGraceMs = 5_000;
/** The time limit of a proposal, and the pause after a failed one, in milliseconds. */
const attemptMs = 2_000;
const pauseMs = 100;

/**
 * Keeps the history from filling the quota or the memory. When space gets short, it measures the history and proposes an ordinary
 * compaction of the oldest part. Each member does this for its own engine and quota, so a new leader needs no handover.
 *
 * A write that does not fit is held until there is room. It is refused only if no compaction can make room for it.
 * A write that may use the reserve fits up to its part of the reserve, which lies above the quota.
 */
export class QuotaCompaction implements Feature {
  /** Set while this member's alarm NOSPACE is proposed. A write behind it in the log would fail, so it is held. */
  expectsAlarm = false;
  readonly meter: QuotaMeter;
  readonly reserve: Reserve;
  readonly #driver: Driver;
  readonly #quotaBytes: number;
  /** The engine's size costs a query, so it is measured only now and then. This was the state at that time. */
  #measured = { usedBytes: 0, writtenBytes: 0, removedRevision: 0 };
  /** The store's revision at the last tick, and when that revision was first seen. */
  #newest = { revision: 0, sinceMs: 0 };
  /** The revision up to which this member has decided to compact, and why, for the log. */
  #goal = { revision: 0, reason: '' };
  #lastPosition: number;
  #isTick = false;
  /** Whether the last iteration found nothing to do, and no entry was applied since. */
  #isIdle = false;
  #isFull = false;
  #hasRefused = false;
  #isProposing = false;
  #pausedUntilMs: MonotonicMs = 0;
  #sliceTimer: Timer | null = null;

  constructor(driver: Driver) {
    this.#driver = driver;
    this.#quotaBytes = driver.options.limits.spaceQuotaBytes;
    this.meter = new QuotaMeter(driver.store, this.#quotaBytes);
    this.reserve = new Reserve(driver.store, this.meter, this.#quotaBytes);
    this.#lastPosition = driver.store.nextPosition;
    this.#measureEngine();
  }

  /** Whether live data fills the quota, so that the alarm NOSPACE is due. Call it once in each tick. */
  takeIsFull(): boolean {
    const hasRefused = this.#hasRefused;
    this.#hasRefused = false;
    return this.#isFull && (hasRefused || this.#usedBytes > this.#quotaBytes);
  }

  holds(body: CommandBody, bytes: number): boolean {
    const { writes } = this.#driver;
    if (mayTakeSpace(body)) return writes.hasHeld || !this.#fits(body, bytes);
    // These need no room, but they must not overtake a put.
    return writes.hasHeld && (body.$case === 'deleteRange' || body.$case === 'txn' || changesLimits(body));
  }

  ticked(nowMs: MonotonicMs): void {
    const { revision } = this.#driver.store;
    if (revision !== this.#newest.revision) this.#newest = { revision, sinceMs: nowMs };
    this.#isTick = true;
  }

  applied(): void {
    this.#isIdle = false;
  }

  turn(): void {
    const { store, core, writes } = this.#driver;
    const isTick = this.#isTick;
    if (this.#isIdle && !isTick && !writes.hasHeld && !store.isWithinEntry) return;
    const written = Math.max(0, store.nextPosition - this.#lastPosition);
    this.#isTick = false;
    this.#isIdle = false;
    this.#isFull = false;
    this.#lastPosition = store.nextPosition;
    if (store.isInstalling) return;
    const { isRemoving } = store;
    const hasGrown = this.#usedBytes - this.#measured.usedBytes > this.#quotaBytes / 64;
    const hasShrunk = !isRemoving && store.compactedRevision !== this.#measured.removedRevision;
    if (isTick || hasGrown || hasShrunk) this.#measureEngine();
    const heldBytes = writes.hasHeld ? this.#releaseWrites(null) : 0;
    const startRatio = core.role === 'leader' ? leaderStartRatio : followerStartRatio;
    const neededBytes = this.#usedBytes + heldBytes;
    if (isTick) {
      this.#checkIndex();
      this.#checkDeletions(startRatio);
    }
    if (neededBytes >= this.#quotaBytes * startRatio || this.#hasGoal)
      this.#makeRoom(neededBytes, isTick, written);
    else this.#isIdle = !isRemoving;
  }

  stop(): void {
    this.#sliceTimer?.cancel();
  }

  get #usedBytes(): number {
    const { usedBytes, writtenBytes } = this.#measured;
    return usedBytes + Math.max(0, this.#driver.store.writtenBytes - writtenBytes);
  }

  get #hasGoal(): boolean {
    return this.#goal.revision > this.#driver.store.compactedRevision;
  }

  get #hasAlarm(): boolean {
    const { store, memberId } = this.#driver;
    const alarms = store.alarms();
    if (alarms.length === 0) return false;
    return alarms.some(({ alarm, memberID }) => alarm === AlarmType.NOSPACE && memberID === memberId);
  }

  #measureEngine(): void {
    const { writtenBytes, isRemoving, compactedRevision } = this.#driver.store;
    const removedRevision = isRemoving ? this.#measured.removedRevision : compactedRevision;
    this.#measured = { usedBytes: this.meter.measure(), writtenBytes, removedRevision };
  }

  #fits(body: CommandBody, bytes: number): boolean {
    const neededBytes = this.#usedBytes + this.#driver.writes.releasedBytes + bytes;
    if (neededBytes <= this.#quotaBytes && !this.#hasAlarm && !this.expectsAlarm) return true;
    // Only under an alarm does the state machine refuse those puts of a batch that must stay out of the reserve.
    if (body.$case === 'putMany' && !this.reserve.isProtected) return false;
    const level = this.reserve.levelOf(body);
    return level !== reserveLevels.none && neededBytes <= this.reserve.limitOf(level);
  }

  /**
   * Whether a write that does not fit must wait for the alarm that is due. The alarm may move the reserve. And before
   * the alarm, the state machine would execute all writes of a batch, which could use up the reserve.
   */
  #awaitsAlarm(body: CommandBody): boolean {
    if (!this.#isFull || !this.reserve.exists || this.reserve.isProtected) return false;
    return body.$case === 'writeBatch' || this.reserve.levelOf(body) !== reserveLevels.none;
  }

  /** Whether the history takes so much of the reserve that it must go, although that cannot end the alarm. */
  #fillsReserve(history: HistoryMeter): boolean {
    const { isProtected, bytes, startBytes } = this.reserve;
    return isProtected && this.#usedBytes > startBytes + bytes / 4 && history.bytes >= bytes / 8;
  }

  /** Sets a goal if the index holds too many replaced versions. Small values reach that limit before the quota. */
  #checkIndex(): void {
    const { store, core, options } = this.#driver;
    const { historyMaxVersions } = options.limits;
    const maxVersions =
      historyMaxVersions * (core.role === 'leader' ? 1 : followerStartRatio / leaderStartRatio);
    if (this.#hasGoal || store.nextPosition <= maxVersions) return;
    const revision = store.history.revisionThatKeeps(maxVersions, historyMaxVersions * indexTargetRatio);
    if (revision === 0) return;
    const reason = `to save memory: the index had more than ${historyMaxVersions} replaced versions`;
    this.#goal = { revision, reason };
  }

  /**
   * Sets a goal if deletion records that are exempt from the quota fill the engine, as soon as a later revision exists.
   */
  #checkDeletions(startRatio: number): void {
    const { store } = this.#driver;
    const revision = this.meter.exemptRevision;
    if (this.#hasGoal || revision !== store.compactedRevision || revision === store.revision) return;
    if (store.sizeInUseBytes < this.#quotaBytes * startRatio) return;
    this.#goal = { revision: revision + 1, reason: 'to free the space of deleted keys' };
  }

  /** Does one slice of the work: it measures, removes what is compacted, or proposes the next compaction. */
  #makeRoom(neededBytes: number, isTick: boolean, written: number): void {
    const { store, writes } = this.#driver;
    const isBlocked = writes.hasHeld || this.#hasAlarm;
    const isUrgent = isBlocked || neededBytes > this.#quotaBytes * roomAgainRatio;
    const sliceRecords = isUrgent || isTick ? sliceMaxRecords : 0;
    const wantedBytes = neededBytes - this.#quotaBytes * targetRatio;
    const stepBytes = Math.max(stepMinBytes, store.sizes.keys * stepBytesPerKey);
    const enoughBytes = this.#hasGoal ? Math.max(stepBytes, 2 * wantedBytes) : 2 * wantedBytes;
    const { history } = store;
    history.measure({
      maxChanges: sliceRecords + Math.min(written, writtenMaxRecords) * measuredPerWritten,
      enoughBytes,
      precisionBytes: Math.min(this.#quotaBytes / 1024, stepBytes),
    });
    const isKnown = history.isComplete || history.bytes >= enoughBytes;
    if (isUrgent && (!isKnown || store.isRemoving)) this.#scheduleSlice();
    if (store.isRemoving) {
      // The size says nothing about the next compaction until the last one has freed its space. The store keeps up with
      // writes by itself.
      if (sliceRecords === 0) return;
      store.removeCompacted(sliceRecords);
      this.#measureEngine();
    } else if (this.#hasGoal) {
      this.#step(history, stepBytes);
    } else if (this.#isWorthCompacting(history, neededBytes)) {
      if (!isKnown && !isBlocked) return;
      // Keep the newer half of the history for watchers that are a little behind. Only an alarm justifies compacting it
      // all.
      const endsAlarm = this.#hasAlarm && this.#mayEndAlarm(history, this.#usedBytes);
      const freedBytes = Math.min(wantedBytes, endsAlarm ? history.bytes : history.bytes / 2);
      const reason = `to stay within the quota: ${this.#usedBytes} of ${this.#quotaBytes} bytes were in use`;
      this.#goal = { revision: history.revisionThatFrees(freedBytes), reason };
      this.#step(history, stepBytes);
    } else if (history.isComplete) {
      this.#isFull = !this.#mayEndAlarm(history, this.#usedBytes);
      this.#releaseWrites(history);
    }
  }

  /** Proposes the next compaction on the way to the goal, if enough is measured to know it. */
  #step(history: HistoryMeter, stepBytes: number): void {
    const goal = this.#goal.revision;
    const revision = history.revisionThatFrees(stepBytes);
    if (history.bytes >= stepBytes) this.#compact(Math.min(revision, goal));
    else if (revision >= goal || history.isComplete) this.#compact(goal);
  }

  /**
   * When there is much live data, the history may take a third of the room that the live data leaves. A compaction that
   * cannot make enough room is not tried, because it would only destroy the history.
   */
  #isWorthCompacting(history: HistoryMeter, neededBytes: number): boolean {
    const { bytes } = history;
    if (this.#fillsReserve(history)) return true;
    if (this.#hasAlarm) return bytes > 0 && this.#mayEndAlarm(history, this.#usedBytes);
    const freeBytes = this.#quotaBytes - neededBytes;
    return (
      bytes >= Math.max(this.#quotaBytes * historyMinRatio, freeBytes / 2, -freeBytes / engineOverheadMax)
    );
  }

  #mayEndAlarm({ bytes }: HistoryMeter, usedBytes: number): boolean {
    return usedBytes - bytes * engineOverheadMax <= this.#quotaBytes * roomAgainRatio;
  }

  /**
   * Releases held writes in their order while they fit. Given the fully measured `history`, it refuses the writes that
   * will never fit. Returns the size of the first write that is still held, or 0.
   */
  #releaseWrites(history: HistoryMeter | null): number {
    const { writes } = this.#driver;
    for (const held of writes.held()) {
      if (!mayTakeSpace(held.body) || this.#fits(held.body, held.bytes)) {
        writes.release(held);
      } else if (history === null || !this.#isHopeless(history, held.bytes)) {
        return held.bytes;
      } else if (this.#awaitsAlarm(held.body)) {
        this.#hasRefused = true;
        return held.bytes;
      } else if (held.body.$case === 'writeBatch') {
        writes.release(held); // It may have deletions, so the state machine decides about each of its writes.
      } else {
        this.#hasRefused = true;
        writes.settle(held.sequence, { ok: false, error: new StoreError('no-space') });
      }
      this.#driver.wake();
    }
    return 0;
  }

  #isHopeless(history: HistoryMeter, bytes: number): boolean {
    const neededBytes = this.#usedBytes + bytes;
    const isTooMuch = this.#hasAlarm
      ? this.#usedBytes > this.#quotaBytes * roomAgainRatio
      : neededBytes > this.#quotaBytes;
    return isTooMuch && !this.#isWorthCompacting(history, neededBytes);
  }

  #scheduleSlice(): void {
    this.#sliceTimer ??= this.#driver.clock.setTimer(slicePauseMs, () => {
      this.#sliceTimer = null;
      this.#driver.wake();
    });
  }

  #compact(revision: number): void {
    const { clock, store, writes, logger } = this.#driver;
    const nowMs = clock.monotonicMs();
    if (this.#isProposing || nowMs < this.#pausedUntilMs) return;
    const isOld = revision === this.#newest.revision && nowMs >= this.#newest.sinceMs + newestRevisionGraceMs;
    if (revision === store.revision && !isOld && !writes.hasHeld) return;
    const compaction = CompactionRequest.create({ revision });
    const { revision: goal, reason } = this.#goal;
    this.#isProposing = true;
    this.#driver
      .propose({ $case: 'compaction', compaction }, { deadlineMs: nowMs + attemptMs, author: thisMember })
      .then(
        () => {
          this.#isProposing = false;
          if (revision === goal)
            logger.info({ revision }, `compacted revisions before ${revision} ${reason}`);
        },
        (error: unknown) => {
          this.#isProposing = false;
          // Another member or a client was faster.
          if (error instanceof StoreError && error.code === 'compacted') return;
          this.#pausedUntilMs = clock.monotonicMs() + pauseMs;
          logger.debug({ err: error, revision }, 'could not compact the oldest revisions yet');
        },
      );
  }
}

function changesLimits(body: CommandBody): boolean {
  return body.$case === 'quotaChange' && !body.quotaChange.onlyCounts;
}

function mayTakeSpace(body: CommandBody): boolean {
  return takesSpace(body) || body.$case === 'writeBatch';
}
