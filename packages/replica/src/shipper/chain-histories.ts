import {
  historiesPrefix,
  type HistoryRecord,
  historyRecordName,
  parseHistoryRecord,
} from '@quorate/backup/internal';
import type { Driver } from '../driver/driver.ts';
import { appliedHistory } from '../identity/own-history.ts';
import type { BackupOptions } from '../options/backup-options.ts';
import { type Attempt, withProgress } from './job.ts';

/** Keeps the records that say which history each chain of this cluster id holds (FORMAT.md of the backup, "Histories"). */
export class ChainHistories {
  readonly #driver: Driver;
  readonly #options: BackupOptions;
  /** As of the last listing, with this member's changes since. */
  #records: readonly HistoryRecord[] = [];

  constructor(driver: Driver, options: BackupOptions) {
    this.#driver = driver;
    this.#options = options;
  }

  async refresh(attempt: Attempt): Promise<void> {
    const prefix = historiesPrefix(this.#driver.options.clusterId);
    const records: HistoryRecord[] = [];
    for await (const { name } of withProgress(
      this.#options.bucket.list(prefix, {}, attempt.signal),
      attempt,
    )) {
      const record = parseHistoryRecord(name);
      if (record !== null) records.push(record);
    }
    this.#records = records;
  }

  /** Whether a chain has an id that this member has not. For a member that lags, that may change. */
  isOfOther(chain: string): boolean {
    const ownId = this.#ownId;
    return this.#records.some((record) => record.chain === chain && record.historyId !== ownId);
  }

  /** Whether this member has an id, and does not know that the chain says it. */
  isUnrecorded(chain: string): boolean {
    const ownId = this.#ownId;
    if (ownId === undefined) return false;
    return !this.#records.some((record) => record.chain === chain && record.historyId === ownId);
  }

  /** Lets a chain say this member's id, unless it says another. */
  async record(chain: string, attempt: Attempt): Promise<void> {
    const historyId = this.#ownId;
    if (historyId === undefined || !this.isUnrecorded(chain)) return;
    // A copy from before the raise has proved the same chain, and may have got its id first.
    await this.refresh(attempt);
    if (this.isOfOther(chain) || !this.isUnrecorded(chain)) return;
    const { bucket, sealer } = this.#options;
    const record = { clusterId: this.#driver.options.clusterId, chain, historyId };
    const name = historyRecordName(record);
    await bucket.create(name, sealer.seal(name, new Uint8Array(0)), attempt.signal);
    attempt.progressed();
    this.#records = [...this.#records, record];
  }

  /** Removes the record of a chain whose objects are gone. */
  async remove(chain: string, attempt: Attempt): Promise<void> {
    for (const record of this.#records.filter((each) => each.chain === chain)) {
      attempt.progressed();
      await this.#options.bucket.remove(historyRecordName(record), attempt.signal);
    }
    this.#records = this.#records.filter((each) => each.chain !== chain);
  }

  get #ownId(): bigint | undefined {
    const { store, options } = this.#driver;
    return appliedHistory(store, options.clusterId)?.id;
  }
}
