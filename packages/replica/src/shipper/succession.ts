import {
  endOf,
  parseRecordName,
  reachable,
  recordName,
  type RestoreRecord,
  restoresPrefix,
  undisputed,
} from '@quorate/backup';
import { advice, flag, flags, logged } from '@quorate/text';
import type { Driver } from '../driver/driver.ts';
import type { BackupOptions } from '../options/backup-options.ts';
import { allOf, listChains, listObjects, type Stored } from './chain-names.ts';
import { type Attempt, withProgress } from './job.ts';

/** Keeps the records that say which cluster has replaced which (RESTORES.md of the backup). */
export class Succession {
  readonly #driver: Driver;
  readonly #options: BackupOptions;

  constructor(driver: Driver, options: BackupOptions) {
    this.#driver = driver;
    this.#options = options;
  }

  /** Records where a restored cluster came from. Call it before a chain gets its first object. */
  async announce(attempt: Attempt): Promise<void> {
    const { options, clock, store } = this.#driver;
    const { clusterId } = options;
    const origin = options.data.directory.identity.origin;
    if (origin === undefined) return;
    const { sourceId, sourceRevision, startRevision } = origin;
    const own = await this.#lastObject(clusterId, attempt);
    // It is too late once this cluster has uploaded: a new record would cover what a replaced cluster has written
    // since.
    if (own !== undefined) return this.#warnOfReuse([own], store.revision);
    const records = await this.list(attempt);
    const wallMs = Math.floor(clock.wallMs());
    const replaced = new Set([...origin.replaces, sourceId]);
    const lasts: (Stored | undefined)[] = [];
    for (const replacedId of replaced) {
      if (records.some((one) => one.clusterId === clusterId && one.replacedId === replacedId)) continue;
      lasts.push(await this.#lastObject(replacedId, attempt));
      const began = { clusterId, startRevision, wallMs, sourceId, sourceRevision };
      await this.#create(
        { ...began, replacedId, replacedEnd: endOf(lasts.at(-1)), isDisputed: false },
        attempt,
      );
    }
    // A restore from a file has not read the bucket, which may record other restores of the same source.
    for (const id of reachable(records, [sourceId], 'later')) {
      if (!replaced.has(id) && !records.some(({ replacedId }) => replacedId === id))
        lasts.push(await this.#lastObject(id, attempt));
    }
    this.#warnOfReuse(lasts, startRevision === 0 ? store.revision : startRevision);
  }

  /**
   * Disputes the records that claim that this cluster was replaced. An idle cluster uploads nothing else that would
   * show that it runs.
   */
  async disputeClaims(attempt: Attempt): Promise<void> {
    for (const claim of undisputed(await this.list(attempt))) {
      if (claim.replacedId === this.#driver.options.clusterId) await this.#dispute(claim, attempt);
    }
  }

  async #dispute(claim: RestoreRecord, attempt: Attempt): Promise<void> {
    await this.#create({ ...claim, isDisputed: true }, attempt);
    const { logger = this.#driver.logger, bucket } = this.#options;
    const own = flags({ cluster: claim.replacedId.toString(16) });
    const message = advice`the restored cluster ${claim.clusterId.toString(16)} also backs up to ${bucket.url}. A restore of this cluster now needs ${own}`;
    logger.warn(...logged({ standing: 'shared-backup' }, message));
  }

  #warnOfReuse(lasts: readonly (Stored | undefined)[], revision: number): void {
    const highest = Math.max(0, ...lasts.map((last) => last?.revision ?? 0));
    if (highest <= revision) return;
    const { logger = this.#driver.logger, bucket } = this.#options;
    const message = advice`goes on from revision ${revision}, but ${bucket.url} shows that an earlier cluster has reached ${highest}, so revisions and fencing tokens are given out again. A restore with a larger ${flag('bump-revision')} avoids that`;
    logger.warn(...logged({ standing: 'reused-revisions' }, message));
  }

  /** The last object of a cluster's newest chain. */
  async #lastObject(clusterId: bigint, attempt: Attempt): Promise<Stored | undefined> {
    const { bucket } = this.#options;
    for (const chain of (await listChains(bucket, clusterId, attempt)).toReversed()) {
      const id = { clusterId, chain };
      let last = (await allOf(listObjects(bucket, id, { kind: 'snapshot' }, attempt))).at(-1);
      const fromIndex = last?.index ?? 0;
      for await (const segment of listObjects(bucket, id, { kind: 'segment', fromIndex }, attempt))
        last = segment;
      if (last !== undefined) return last;
    }
    return undefined;
  }

  /** All records in the bucket. */
  async list(attempt: Attempt): Promise<readonly RestoreRecord[]> {
    const records: RestoreRecord[] = [];
    const listing = this.#options.bucket.list(restoresPrefix, {}, attempt.signal);
    for await (const { name } of withProgress(listing, attempt)) {
      const record = parseRecordName(name);
      if (record !== null) records.push(record);
    }
    return records;
  }

  async #create(record: RestoreRecord, attempt: Attempt): Promise<void> {
    const { bucket, sealer } = this.#options;
    const name = recordName(record);
    await bucket.create(name, sealer.seal(name, new Uint8Array(0)), attempt.signal);
    attempt.progressed();
  }
}
