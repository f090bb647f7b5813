import { type Bucket, parseObjectName } from '@quorate/backup';
import type { BackupSize } from '@quorate/protocol';
import { messageOf } from '@quorate/protocol/realms';
import type { Clock } from '@quorate/replica';

const pauseMinMs = 10_000;
/** S3 lists 1,000 names per request, so a large backup costs one request per minute on average. */
const pausePerNameMs = 60;
/** Matches the folder of a cluster. Other folders at the backup's URL are not listed. */
const clusterFolder = /^[0-9a-f]{16}\/$/;

/**
 * Adds up the sizes of the snapshots and segments in a bucket, as `quorate backup list` does. The bucket is listed only
 * on demand. The more names a listing had, the longer its result is cached.
 */
export class BackupSizeMeter {
  readonly #bucket: Bucket;
  readonly #clock: Pick<Clock, 'monotonicMs' | 'wallMs'>;
  readonly #namesMax: number;
  readonly #abort = new AbortController();
  #latest: BackupSize = { sizeBytes: 0, measuredMs: 0, isPartial: false, problem: '' };
  #dueMs = -Infinity;

  constructor(bucket: Bucket, clock: Pick<Clock, 'monotonicMs' | 'wallMs'>, namesMax = 1_000_000) {
    this.#bucket = bucket;
    this.#clock = clock;
    this.#namesMax = namesMax;
  }

  /** Returns the latest result without waiting for the bucket, and starts a listing if one is due. */
  read(): BackupSize {
    if (this.#clock.monotonicMs() >= this.#dueMs) void this.#measure();
    return this.#latest;
  }

  /** Aborts the listing without waiting for it, because a listing only reads, and the bucket may hang. */
  stop(): void {
    this.#abort.abort();
  }

  async #measure(): Promise<void> {
    this.#dueMs = Infinity;
    const measuredMs = Math.round(this.#clock.wallMs());
    let [names, sizeBytes] = [0, 0];
    try {
      for await (const object of this.#list()) {
        names += 1;
        if (names > this.#namesMax) break;
        if (parseObjectName(object.name) !== null) sizeBytes += object.sizeBytes;
      }
      this.#latest = { sizeBytes, measuredMs, isPartial: names > this.#namesMax, problem: '' };
    } catch (error) {
      this.#latest = { ...this.#latest, problem: messageOf(error) };
    }
    this.#dueMs = this.#clock.monotonicMs() + Math.max(pauseMinMs, names * pausePerNameMs);
  }

  async *#list(): ReturnType<Bucket['list']> {
    const { signal } = this.#abort;
    for await (const entry of this.#bucket.list('', { folders: true }, signal)) {
      if (clusterFolder.test(entry.name)) yield* this.#bucket.list(entry.name, {}, signal);
      else yield entry;
    }
  }
}
