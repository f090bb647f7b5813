import type { LogIndex, MonotonicMs } from '@quorate/raft';
import { StorageError } from '@quorate/storage';
import { ReplicaError } from '../replica-error.ts';
import { removeFilesBefore } from './remove-files.ts';
import type { SnapshotDriver } from './snapshot-driver.ts';
import type { MadeSnapshot } from './snapshot-maker.ts';
import type { CompactionPolicy } from '../options/snapshot-options.ts';

/** The snapshots of the member whose log is compacted. */
export interface CompactionSnapshots {
  /** Makes a durable snapshot of the state machine. */
  makeLatest(): Promise<MadeSnapshot>;
  /** The entry after which another member still needs the log, or null. */
  readonly neededAfter: number | null;
}

/** Holds back the compaction of entries that the state machine no longer needs. It must bound how many it holds. */
export interface LogHolder {
  readonly removableThrough: number;
}

/** How long to wait after a snapshot that could not be written. */
const retryMs = 10_000;
/**
 * While a follower fetches a snapshot and catches up, the log keeps the entries that the follower needs, until the log
 * reaches this multiple of `CompactionPolicy.bytes`.
 */
const heldMaxRatio = 4;
/** With `followsState`, these fractions of the state machine's size trigger a compaction, and limit the log's tail. */
const dueStatePart = 1 / 8;
const tailStatePart = 1 / 4;
const statePartMinBytes = 4 * 1024 * 1024;
/** Such early compactions are at least this far apart, so that they cost nothing under load. */
const earlyIntervalMs = 5_000;

/**
 * Drops the beginning of the log (Raft, section 7) once a durable snapshot holds it. An engine that is
 * persistent is its own snapshot as soon as it is synced; for the others a file is written first.
 *
 * One compaction at a time. The owner calls `check` now and then.
 */
export class LogCompactor {
  readonly #driver: SnapshotDriver;
  readonly #snapshots: CompactionSnapshots;
  readonly #backup: LogHolder | null;
  #running: Promise<void> | null = null;
  /** The last entry, and the log's size, when it was last compacted. */
  #lastIndex: number;
  #lastBytes = 0;
  /** The size of the last snapshot. Rewriting that much data to drop a few entries would be a waste. */
  #snapshotBytes = 0;
  #pausedUntilMs: MonotonicMs = 0;
  #nextEarlyMs: MonotonicMs = 0;
  #closed = false;
  #isOverdue: boolean;

  constructor(driver: SnapshotDriver, snapshots: CompactionSnapshots, backup: LogHolder | null) {
    this.#backup = backup;
    this.#driver = driver;
    this.#snapshots = snapshots;
    this.#lastIndex = driver.log.recovered.snapshot?.index ?? 0;
    const { lastIndex, entryBytes } = driver.log;
    const usualMaxBytes = this.#partOfState(tailStatePart) + this.#partOfState(dueStatePart);
    const maxBytes = Math.min(this.#policy.bytes, usualMaxBytes);
    this.#isOverdue = lastIndex - this.#lastIndex >= this.#policy.entries || entryBytes >= maxBytes;
  }

  /**
   * Whether the member's last run ended before a compaction that was due, and this run has not finished that compaction
   * either.
   */
  get isOverdue(): boolean {
    return this.#isOverdue;
  }

  /** Starts a compaction if it is time for one. */
  check(): void {
    const { clock } = this.#driver;
    if (
      this.#running !== null ||
      this.#closed ||
      clock.monotonicMs() < this.#pausedUntilMs ||
      !this.#isDue()
    ) {
      return;
    }
    this.#nextEarlyMs = clock.monotonicMs() + earlyIntervalMs;
    this.#running = this.#run()
      .catch((error: unknown) => {
        if (!(error instanceof ReplicaError && error.code === 'stopped')) this.#driver.fail(error);
      })
      .finally(() => {
        this.#running = null;
        this.#isOverdue = false;
      });
  }

  /** Resolves when nothing is being compacted. */
  async idle(): Promise<void> {
    await this.#running;
  }

  /** A leader's snapshot has replaced the log. */
  replaced(index: LogIndex): void {
    this.#lastIndex = index;
    this.#lastBytes = 0;
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#running;
  }

  get #policy(): CompactionPolicy {
    return this.#driver.options.snapshots.compaction;
  }

  #isDue(): boolean {
    const { log, store, clock } = this.#driver;
    const policy = this.#policy;
    const entries = store.appliedIndex - this.#lastIndex;
    const bytes = log.entryBytes - this.#lastBytes;
    // The cost of a snapshot file grows with its size, so write the next only when the log has grown by half that size.
    const isWorthIt = entries > 0 && bytes >= this.#snapshotBytes / 2;
    if (!isWorthIt) return false;
    if (entries >= policy.entries || bytes >= policy.bytes) return true;
    const mayBeEarly = bytes >= statePartMinBytes && clock.monotonicMs() >= this.#nextEarlyMs;
    return mayBeEarly && bytes >= this.#partOfState(dueStatePart);
  }

  #partOfState(part: number): number {
    if (this.#policy.followsState !== true) return Infinity;
    return Math.max(statePartMinBytes, this.#driver.store.sizeInUseBytes * part);
  }

  async #run(): Promise<void> {
    const { store, log, logger } = this.#driver;
    const durable = store.isPersistent ? await store.sync() : await this.#writeSnapshot();
    if (durable === null || this.#closed) {
      return;
    }
    const through = this.#removableThrough(durable);
    const before = log.firstIndex;
    const hasHolder = this.#backup !== null || this.#snapshots.neededAfter !== null;
    if (through >= before) {
      await this.#compact(durable as LogIndex, through);
      logger.info(
        { from: before, through, durable },
        `compacted the log: the stored state includes entries ${before} to ${through}`,
      );
    } else if (hasHolder && through === before - 1 && !store.isPersistent) {
      // The backup or a follower needs the whole log, but the older snapshot files can go.
      await this.#compact(durable as LogIndex, through);
    }
    this.#lastIndex = durable;
    this.#lastBytes = log.entryBytes;
  }

  /** Tells the core, and then the disk, that a durable snapshot holds the entries up to `durable`, and that those up to `through` may go. */
  async #compact(durable: LogIndex, through: LogIndex): Promise<void> {
    const { core, persister, log, options, logger } = this.#driver;
    const snapshot = core.describeSnapshot(durable);
    // The driver's own `applied` input may still be waiting for a write to the log.
    this.#driver.stepNow({ type: 'applied', index: durable });
    this.#driver.stepNow({ type: 'compact', snapshot, through });
    await persister.exclusive(async () => log.removeThrough(through, snapshot));
    await removeFilesBefore(options.snapshots.directory, durable, logger);
  }

  /** The last entry of a durable snapshot, or null if none could be written. */
  async #writeSnapshot(): Promise<number | null> {
    const { clock, logger } = this.#driver;
    try {
      const { description, contentBytes } = await this.#snapshots.makeLatest();
      this.#snapshotBytes = contentBytes;
      return description.index;
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.#pausedUntilMs = clock.monotonicMs() + retryMs;
      logger.warn({ err: error }, `could not write a snapshot, and tries again later: ${error.message}`);
      return null;
    }
  }

  #removableThrough(durable: number): LogIndex {
    const { log } = this.#driver;
    const policy = this.#policy;
    const tailBytes = Math.min(policy.tailBytes, this.#partOfState(tailStatePart));
    const tail = Math.max(durable - policy.tailEntries, log.firstWithin(tailBytes) - 1);
    const needed = this.#snapshots.neededAfter;
    const isHeld = needed !== null && log.entryBytes < policy.bytes * heldMaxRatio;
    const shipped = Math.max(this.#backup?.removableThrough ?? durable, log.firstIndex - 1);
    return Math.min(durable, tail, shipped, isHeld ? needed : durable) as LogIndex;
  }
}
