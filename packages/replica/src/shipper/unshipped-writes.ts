import type { LogTimeMark } from '@quorate/backup';
import { decodeCommand, logClockOf } from '@quorate/kv';
import type { Driver } from '../driver/driver.ts';
import type { AppliedBatch } from '../driver/feature.ts';
import type { AppliedLog } from './applied-log.ts';
import type { Attempt } from './job.ts';
import { isWriteWithoutRevision, type WriteTimes } from './write-times.ts';

/**
 * Notes in `WriteTimes` the writes that the bucket may lack: those that this process applies, and those that an earlier
 * process has applied.
 */
export class UnshippedWrites {
  #hasTimestamps = false;
  readonly #driver: Driver;
  readonly #log: AppliedLog;
  readonly #times: WriteTimes;
  /** The entries through this one were applied by an earlier process, and may have writes without a revision. */
  #unseenThrough: number;
  #otherWriteIndex = 0;

  constructor(driver: Driver, log: AppliedLog, times: WriteTimes) {
    const { store } = driver;
    this.#driver = driver;
    this.#log = log;
    this.#times = times;
    this.#unseenThrough = store.appliedIndex;
    this.noteState();
  }

  applied({ results }: AppliedBatch): void {
    for (const { index, command, outcome } of results) {
      if (isWriteWithoutRevision(command) && outcome.ok) this.#otherWriteIndex = index;
    }
    this.noteState();
  }

  /** Notes the applied entry. */
  noteState(): void {
    const { store } = this.#driver;
    if (store.isWithinEntry || store.isInstalling) return;
    this.#times.add(store.appliedIndex, store.revision, this.#otherWriteIndex);
    // A mark with an entry that lacks a timestamp has no earliest time. If the first writes after the raise shared that
    // mark, a restore could not tell that they are later than the last state before the upgrade.
    if (!this.#hasTimestamps) this.#times.endPeriod();
    this.#hasTimestamps ||= logClockOf(store) !== null;
  }

  /** Looks once for writes without a revision that an earlier process has applied after `end`. */
  async noteUnseenWrites(end: LogTimeMark, attempt: Attempt): Promise<void> {
    if (end.revision === this.#driver.store.revision) {
      const first = Math.max(end.index + 1, this.#log.firstIndex);
      for await (const entries of this.#log.read(first, this.#unseenThrough, attempt)) {
        const write = entries.findLast(
          ({ data }) => data !== null && isWriteWithoutRevision(decodeCommand(data)),
        );
        if (write === undefined) continue;
        this.#otherWriteIndex = Math.max(this.#otherWriteIndex, write.index);
        this.noteState();
      }
    }
    this.#unseenThrough = 0;
  }

  /** Whether the log has more than `bytes` bytes of entries after `afterIndex`, some of which are applied. */
  exceeds(bytes: number, afterIndex: number): boolean {
    const { log, store } = this.#driver;
    const first = log.firstWithin(bytes);
    return first > Math.max(afterIndex + 1, log.firstIndex) && store.appliedIndex >= first;
  }
}
