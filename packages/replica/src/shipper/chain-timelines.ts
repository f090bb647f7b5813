import {
  checkedRecordName,
  timelinesPrefix,
  type TimelineRecord,
  timelineRecordName,
  parseTimelineRecord,
} from '@quorate/backup';
import type { Driver } from '../driver/driver.ts';
import { appliedTimeline } from '../identity/own-timeline.ts';
import type { BackupOptions } from '../options/backup-options.ts';
import { type Attempt, withProgress } from './job.ts';

/** Keeps the records that say which timeline each chain of this cluster id holds (FORMAT.md of the backup, "Timelines"). */
export class ChainTimelines {
  readonly #driver: Driver;
  readonly #options: BackupOptions;
  /** The names of the records at the last listing, with this member's changes since. */
  #names = new Set<string>();

  constructor(driver: Driver, options: BackupOptions) {
    this.#driver = driver;
    this.#options = options;
  }

  async refresh(attempt: Attempt): Promise<void> {
    const prefix = timelinesPrefix(this.#driver.options.clusterId);
    const names = new Set<string>();
    for await (const { name } of withProgress(
      this.#options.bucket.list(prefix, {}, attempt.signal),
      attempt,
    )) {
      names.add(name);
    }
    this.#names = names;
  }

  /**
   * Whether the chain is recorded with a history id other than this member's. For a member that lags, that may change.
   */
  isOfOther(chain: string): boolean {
    const ownId = this.#ownId;
    return this.#recordsOf(chain).some(({ historyId }) => historyId !== ownId);
  }

  /** Whether the chain may lack a record that this member would write. False while the member has no history id. */
  isUnrecorded(chain: string): boolean {
    return this.#missing(chain).length > 0;
  }

  /** Records this member's history id for the chain, unless the chain has a different id. */
  async record(chain: string, attempt: Attempt): Promise<void> {
    if (!this.isUnrecorded(chain)) return;
    // A copy of the cluster from before the version raise can prove the same chain, and may have recorded its id first.
    await this.refresh(attempt);
    if (this.isOfOther(chain)) return;
    const { bucket, sealer } = this.#options;
    for (const name of this.#missing(chain)) {
      await bucket.create(name, sealer.seal(name, new Uint8Array(0)), attempt.signal);
      attempt.progressed();
      this.#names.add(name);
    }
  }

  /** Removes the records of a chain whose objects are gone. */
  async remove(chain: string, attempt: Attempt): Promise<void> {
    const checked = checkedRecordName({ clusterId: this.#driver.options.clusterId, chain });
    for (const name of [checked, ...this.#recordsOf(chain).map(timelineRecordName)]) {
      attempt.progressed();
      if (this.#names.has(name)) await this.#options.bucket.remove(name, attempt.signal);
      this.#names.delete(name);
    }
  }

  #recordsOf(chain: string): TimelineRecord[] {
    return [...this.#names].flatMap((name) =>
      name.includes(chain) ? (parseTimelineRecord(name) ?? []) : [],
    );
  }

  #missing(chain: string): string[] {
    const historyId = this.#ownId;
    if (historyId === undefined) return [];
    const { clusterId } = this.#driver.options;
    const names = [
      timelineRecordName({ clusterId, chain, historyId }),
      checkedRecordName({ clusterId, chain }),
    ];
    return names.filter((name) => !this.#names.has(name));
  }

  get #ownId(): bigint | undefined {
    const { store, options } = this.#driver;
    return appliedTimeline(store, options.clusterId)?.id;
  }
}
