import type { LogTimeMark } from '@quorate/backup/internal';
import { decodeCommand } from '@quorate/kv';
import { logClockOf } from '@quorate/kv/internal';
import { toLogIndex } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { AppliedBatch } from '../driver/feature.ts';
import { ApplyStall } from '../time/legacy/apply-stall.ts';
import type { AppliedLog } from './applied-log.ts';
import type { Attempt } from './job.ts';
import { isWriteWithoutRevision, type WriteTimes } from './write-times.ts';

/**
 * Notes in `WriteTimes` the writes that the bucket may lack: those that this process applies, and those that an earlier
 * process has applied.
 */
export class UnshippedWrites {
  /** Null once the log has timestamps. */
  #stall: ApplyStall | null;
  readonly #driver: Driver;
  readonly #log: AppliedLog;
  readonly #times: WriteTimes;
  /** The entries through this one were applied by an earlier process, and may have writes without a revision. */
  #unseenThrough: number;
  #otherWriteIndex = 0;

  constructor(driver: Driver, log: AppliedLog, times: WriteTimes) {
    const { store } = driver;
    this.#driver = driver;
    this.#stall = new ApplyStall(driver);
    driver.add(this.#stall);
    this.#log = log;
    this.#times = times;
    this.#unseenThrough = store.appliedIndex;
    this.noteState();
  }

  applied({ results, last }: AppliedBatch): void {
    for (const { index, command, outcome } of results) {
      if (isWriteWithoutRevision(command) && outcome.ok) this.#otherWriteIndex = index;
    }
    const { store, core } = this.#driver;
    const stall = this.#stall;
    if (stall === null) return this.noteState();
    const lateThrough = stall.observe();
    if (logClockOf(store) !== null) {
      this.#driver.remove(stall);
      this.#stall = null;
    }
    // Within an entry, the store's revision may be past that of `last`.
    if (store.isWithinEntry) return;
    // Only the leader that has proposed an entry knows that the entry did not take effect long ago.
    const firstIndex = toLogIndex(this.#times.lastIndex + 1);
    const isWitnessed =
      core.role === 'leader' && core.termAt(firstIndex) === core.term && firstIndex > lateThrough;
    this.#times.add(last.index, store.revision, this.#otherWriteIndex, isWitnessed, stall.dueMs);
  }

  /** Notes the applied entry, without a claim about when the entries up to it took effect. */
  noteState(): void {
    const { store } = this.#driver;
    if (!store.isWithinEntry && !store.isInstalling)
      this.#times.add(store.appliedIndex, store.revision, this.#otherWriteIndex, false);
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
