import type { CommandBody, Store } from '@quorate/kv';
import {
  AlarmType,
  limitWithReserve,
  quotasVersion,
  type ReserveLevel,
  reserveRatio,
} from '@quorate/protocol';
import type { QuotaMeter } from './quota-meter.ts';

/** A store has few ephemeral keys if each has this much of the reserve. At 1 KiB each, they then take a thirty-second of it. */
const reserveBytesPerEphemeralKey = 32 * 1024;

/** How much of a member's reserve is in use. */
export type ReserveUse = { readonly usedBytes: number; readonly sizeBytes: number };

/**
 * Says where the reserve lies in this member's engine. It normally begins at the quota. But the writes in flight before
 * the alarm NOSPACE can pass a small quota by more than a sixteenth, and a quota can be lowered below the data. The reserve
 * then begins at the engine's size when the alarm is raised, so that a full store always has one.
 */
export class Reserve {
  readonly #store: Store;
  readonly #meter: QuotaMeter;
  readonly #quotaBytes: number;
  /** The engine's size at the start of the alarm. Null without an alarm, unless the engine is still above its quota. */
  #sizeAtAlarm: number | null = null;

  constructor(store: Store, meter: QuotaMeter, quotaBytes: number) {
    this.#store = store;
    this.#meter = meter;
    this.#quotaBytes = quotaBytes;
    if (!this.#isNeeded) return;
    // A restart must not give a worker a new reserve, so assume that the worker's half is used.
    const usedBytes = meter.measure();
    this.#sizeAtAlarm = usedBytes > quotaBytes ? Math.max(quotaBytes, usedBytes - this.bytes / 2) : usedBytes;
  }

  /** Whether the cluster version has a reserve. */
  get exists(): boolean {
    return this.#store.versions.clusterVersion >= quotasVersion;
  }

  /** Whether an alarm keeps other writes out of the reserve, and `startBytes` is known. */
  get isProtected(): boolean {
    return this.#sizeAtAlarm !== null && this.#isNeeded;
  }

  get bytes(): number {
    return this.#quotaBytes * reserveRatio;
  }

  get startBytes(): number {
    return Math.max(this.#quotaBytes, this.#sizeAtAlarm ?? 0);
  }

  /** How much of this member's reserve a command that takes space may use. */
  levelOf(body: CommandBody): ReserveLevel {
    return this.#store.reserveLevelOf(body, Math.floor(this.bytes / reserveBytesPerEphemeralKey));
  }

  /** The size up to which a write of this level may fill the engine. */
  limitOf(level: ReserveLevel): number {
    return this.startBytes - this.#quotaBytes + limitWithReserve(this.#quotaBytes, level);
  }

  /**
   * Like `limitOf`, for a full member with a smaller quota. This member does not know that quota, and takes its own size
   * at the start of the alarm for it. Infinity unless that size was below `roomBytes`.
   */
  limitOfSmallerMember(level: ReserveLevel, roomBytes: number): number {
    const size = this.#sizeAtAlarm ?? Infinity;
    return size <= roomBytes ? limitWithReserve(size, level) : Infinity;
  }

  /** Follows the alarm, and lowers the start again when data is deleted. Call it at each tick. Returns `isProtected`. */
  update(usedBytes: number): boolean {
    const isNeeded = this.#isNeeded;
    // An alarm that is disarmed while the engine is above its quota comes back, and must not begin a further reserve.
    if (!isNeeded && usedBytes <= this.#quotaBytes) this.#sizeAtAlarm = null;
    else if (this.#sizeAtAlarm !== null)
      this.#sizeAtAlarm = Math.min(this.#sizeAtAlarm, Math.max(this.#quotaBytes, usedBytes));
    else if (isNeeded && !this.#store.isInstalling) {
      // Records take more space in the engine than while they wait for a commit.
      this.#store.commit();
      this.#sizeAtAlarm = this.#meter.measure();
    }
    return isNeeded && this.#sizeAtAlarm !== null;
  }

  get #isNeeded(): boolean {
    const alarms = this.#store.alarms();
    return alarms.length > 0 && this.exists && alarms.some(({ alarm }) => alarm === AlarmType.NOSPACE);
  }
}
