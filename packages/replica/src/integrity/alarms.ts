import { type CommandBody, StoreError, takesSpace, thisMember } from '@quorate/kv';
import {
  type AlarmRequest,
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  ephemeralKeysVersion,
  reserveLevels,
} from '@quorate/protocol';
import { advice, describeUsage, logged, setting } from '@quorate/text';
import type { MonotonicMs } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';
import type { LargestPrefixes } from './largest-prefixes.ts';
import { type QuotaCompaction, roomAgainRatio } from './quota-compaction.ts';
import { QuotaMeter } from './quota-meter.ts';
import { Reserve, type ReserveUse } from './reserve.ts';

/** The time limit of one attempt to raise or clear an alarm, in milliseconds. */
const attemptMs = 5_000;
/** The pause after a failed attempt, in milliseconds. */
const pauseMs = 1_000;

/**
 * Raises and clears alarms. A member raises its own NOSPACE alarm when its state machine exceeds the quota, and clears
 * it when there is room again. Each member measures its own engine, but the alarm goes through the log, so that all
 * members refuse the same commands. The leader clears the alarms of removed members. While `QuotaCompaction` can
 * make room, no alarm is raised.
 *
 * A CORRUPT alarm isolates the member that it names, or all members (0): it serves no data while the alarm stands. Any
 * client may raise one, so it proves nothing. `CorruptionCheck` examines it.
 *
 * A STALE alarm may name a member that has other data. That member can apply the alarm's entry only after the operator
 * has given it this cluster's data, so it then clears the alarm.
 */
export class Alarms implements Feature {
  readonly #driver: Driver;
  /** Null if compaction at the quota is turned off. */
  readonly #compaction: QuotaCompaction | null;
  readonly #largest: LargestPrefixes;
  readonly #meter: QuotaMeter;
  #attempt: Promise<void> | null = null;
  #pausedUntilMs: MonotonicMs = 0;
  #usedBytes: number;
  readonly #reserve: Reserve;
  /** The store's `writtenBytes` at the last tick. It is kept up to date only under an alarm. */
  #writtenBytes: number;

  constructor(driver: Driver, compaction: QuotaCompaction | null, largest: LargestPrefixes) {
    this.#largest = largest;
    this.#driver = driver;
    this.#compaction = compaction;
    this.#meter = compaction?.meter ?? new QuotaMeter(driver.store, this.#quotaBytes);
    this.#reserve = compaction?.reserve ?? new Reserve(driver.store, this.#meter, this.#quotaBytes);
    this.#usedBytes = this.#meter.measure();
    this.#writtenBytes = driver.store.writtenBytes;
  }

  /** Throws a StoreError `no-space` if a command of this size would exceed the quota, and nothing makes room. */
  admit(body: CommandBody, bytes: number): void {
    if (this.#reserve.isProtected) this.#protectSmallerMember(body, bytes);
    if (this.#compaction !== null || !takesSpace(body) || this.#usedBytes + bytes <= this.#quotaBytes) return;
    // Space may have been freed since the last tick.
    this.#usedBytes = this.#meter.measure();
    if (this.#usedBytes + bytes <= this.#quotaBytes) return;
    // The alarm is proposed before the answer, so that a client that lists the alarms to clear them finds it.
    this.#request(this.#neededRequest({ hasRefused: true }), this.#driver.clock.monotonicMs());
    throw new StoreError('no-space');
  }

  /** Raises or clears an alarm if necessary. Called at each tick, on every member. */
  ticked(nowMs: MonotonicMs): void {
    this.#usedBytes = this.#meter.measure();
    if (this.#reserve.update(this.#usedBytes)) this.#writtenBytes = this.#driver.store.writtenBytes;
    this.#request(this.#neededRequest({ hasRefused: false }), nowMs);
  }

  /** The use of the reserve at the last tick. Null below cluster version 7, and without compaction at the quota. */
  reserveUse(): ReserveUse | null {
    const { exists, startBytes, bytes } = this.#reserve;
    if (!exists || this.#compaction === null) return null;
    return { usedBytes: Math.ceil(Math.max(0, this.#usedBytes - startBytes)), sizeBytes: Math.floor(bytes) };
  }

  /**
   * Refuses a write that would take another member, which is full and has a smaller quota, beyond its reserve. That quota
   * is an estimate, which must not cost a lock, so coordination and leases are never refused here. Cluster version 7
   * cannot tell them from overwrites.
   */
  #protectSmallerMember(body: CommandBody, bytes: number): void {
    const { store, memberId } = this.#driver;
    const isOtherFull = store
      .alarms()
      .some(({ alarm, memberID }) => alarm === AlarmType.NOSPACE && memberID !== memberId && memberID !== 0n);
    const level = isOtherFull && takesSpace(body) ? this.#reserve.levelOf(body) : reserveLevels.none;
    if (level === reserveLevels.none) return;
    const isCoordination = level === reserveLevels.whole || body.$case === 'leaseGrant';
    if (isCoordination && store.versions.clusterVersion >= ephemeralKeysVersion) return;
    const limitBytes = this.#reserve.limitOfSmallerMember(level, this.#quotaBytes * roomAgainRatio);
    if (this.#usedBytes + store.writtenBytes - this.#writtenBytes + bytes > limitBytes)
      throw new StoreError('no-space');
  }

  #request(request: AlarmRequest | null, nowMs: MonotonicMs): void {
    if (request !== null && this.#attempt === null && nowMs >= this.#pausedUntilMs) {
      this.#attempt = this.#propose(request).finally(() => {
        this.#attempt = null;
      });
    }
  }

  get #quotaBytes(): number {
    return this.#driver.options.limits.spaceQuotaBytes;
  }

  #neededRequest({ hasRefused }: { readonly hasRefused: boolean }): AlarmRequest | null {
    const { memberId, core, store } = this.#driver;
    const { role, configuration } = core;
    const alarms = store.alarms();
    const isRaised = alarms.some(
      ({ alarm, memberID }) => alarm === AlarmType.NOSPACE && memberID === memberId,
    );
    const hasRoom = this.#usedBytes <= this.#quotaBytes * roomAgainRatio;
    const isFull =
      this.#compaction?.takeIsFull() ?? (this.#usedBytes > this.#quotaBytes || (hasRefused && !hasRoom));
    if (isRaised && hasRoom) {
      return { action: AlarmAction.DEACTIVATE, alarm: AlarmType.NOSPACE, memberID: memberId };
    }
    if (!isRaised && isFull) {
      return { action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID: memberId };
    }
    const returned = alarms.find(({ alarm, memberID }) => alarm === AlarmType.STALE && memberID === memberId);
    if (returned !== undefined) return { action: AlarmAction.DEACTIVATE, ...returned };
    const orphan = alarms.find(
      ({ memberID }) => memberID !== 0n && !configuration.addresses.some(({ id }) => id === memberID),
    );
    if (role !== 'leader' || orphan === undefined) return null;
    return { action: AlarmAction.DEACTIVATE, ...orphan };
  }

  async #propose(request: AlarmRequest): Promise<void> {
    const { clock, logger } = this.#driver;
    const isRaising = request.action === AlarmAction.ACTIVATE;
    if (this.#compaction !== null) this.#compaction.expectsAlarm = isRaising;
    try {
      await this.#driver.propose(
        { $case: 'alarm', alarm: request },
        { deadlineMs: clock.monotonicMs() + attemptMs, author: thisMember },
      );
      const figures = { usedBytes: this.#usedBytes, quotaBytes: this.#quotaBytes };
      if (isRaising) {
        const remedy = this.#compaction === null ? 'delete keys and compact' : 'delete keys';
        const refused =
          this.reserveUse() === null
            ? 'writes that need space'
            : 'locks, leaders and writes that do not grow the data go on in the reserve, but other writes';
        logger.warn(
          ...logged(
            figures,
            advice`alarm NOSPACE: ${this.#usedBytes} bytes are in use and the quota is ${this.#quotaBytes}; ${refused} are refused until you ${remedy}, or raise ${setting('quota-backend-bytes')}`,
          ),
        );
        // Not awaited, because the alarm must be able to clear meanwhile. The measurement stops with the member's other
        // reads.
        void this.#logLargest();
      } else {
        logger.info(figures, 'an alarm is cleared');
      }
    } catch (error) {
      this.#pausedUntilMs = clock.monotonicMs() + pauseMs;
      logger.debug({ err: error }, `could not ${isRaising ? 'raise' : 'clear'} an alarm yet`);
    }
    if (this.#compaction !== null) this.#compaction.expectsAlarm = false;
  }

  async #logLargest(): Promise<void> {
    const { logger } = this.#driver;
    try {
      const sentence = describeUsage(await this.#largest.read());
      if (sentence !== '') logger.warn({}, `alarm NOSPACE: ${sentence} "quorate usage" shows more.`);
    } catch (error) {
      logger.info({ err: error }, 'could not measure the largest prefixes');
    }
  }
}
