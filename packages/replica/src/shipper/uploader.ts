import {
  clockToleranceMs,
  encodeSegment,
  type SegmentTimeMark,
  objectName,
  segmentMaxBytes,
  type SegmentObject,
  type SnapshotObject,
  withLoggedTimes,
} from '@quorate/backup';
import { logClockOf, type StoreEntry, type StoreSnapshot } from '@quorate/kv';
import { toLogIndex } from '@quorate/raft';
import { SnapshotEncoder, type SnapshotHeader } from '@quorate/storage';
import type { Driver } from '../driver/driver.ts';
import type { BackupOptions } from '../options/backup-options.ts';
import { pause } from '../pause.ts';
import type { AppliedLog } from './applied-log.ts';
import type { OwnChain } from './chain-finder.ts';
import { CutPoints } from './cut-points.ts';
import { type Attempt, withProgress } from './job.ts';
import { Spool } from './spool.ts';

export type EncodedSegment = { readonly object: SegmentObject; readonly bytes: Uint8Array };

/** The size of an entry apart from its data, and the space that a segment reserves for its marks. */
const entryOverheadBytes = 12;
const marksMaxBytes = 1024 * 1024;

/** Makes the objects of a chain, and uploads them. */
export class Uploader {
  readonly counts = { segmentsUploaded: 0, snapshotsUploaded: 0, uploadedBytes: 0 };
  readonly spool: Spool;
  readonly cutPoints: CutPoints;
  readonly #driver: Driver;
  readonly #options: BackupOptions;
  readonly #log: AppliedLog;

  constructor(driver: Driver, options: BackupOptions, log: AppliedLog) {
    const { fileSystem, data } = driver.options;
    this.spool = new Spool(fileSystem, data.directory.path);
    this.cutPoints = new CutPoints(driver, fileSystem, data.directory.path);
    this.#driver = driver;
    this.#options = options;
    this.#log = log;
  }

  /**
   * The next segment: up to the last of the `noted` marks, or to the first after `wantedBytes`. It can only end at a mark, because the
   * revision is known only there. Null if the entries up to the first mark do not fit into a segment.
   */
  async encode(
    { id, end }: OwnChain,
    noted: readonly SegmentTimeMark[],
    wantedBytes: number,
    attempt: Attempt,
  ): Promise<EncodedSegment | null> {
    const marks = await this.cutPoints.divide(end.index, noted);
    // If the clock has stepped back among entries without timestamps, end the segment at its first mark: a restore
    // detects the step from object names, which have only the last mark.
    const sinceIndex = logClockOf(this.#driver.store)?.sinceIndex ?? Infinity;
    const isStepBack =
      end.index < sinceIndex && (marks[0]?.wallMs ?? Infinity) + clockToleranceMs < end.wallMs;
    const entries: StoreEntry[] = [];
    let bytes = 0;
    let taken = 0;
    reading: for await (const piece of this.#log.read(end.index + 1, marks.at(-1)?.index ?? 0, attempt)) {
      for (const entry of piece) {
        bytes += entryOverheadBytes + (entry.data?.length ?? 0);
        if (bytes > segmentMaxBytes - marksMaxBytes) break reading;
        entries.push(entry);
        if (entry.index !== marks[taken]?.index) continue;
        taken += 1;
        if (bytes >= wantedBytes || isStepBack) break reading;
      }
    }
    const last = marks[taken - 1];
    if (last === undefined) return null;
    entries.length = last.index - end.index;
    return encodeSegment(
      id,
      end.link,
      withLoggedTimes({ entries, marks: marks.slice(0, taken) }, end, sinceIndex),
    );
  }

  /**
   * Resolves with the stored size. A name holds the checksum of its entries, so an existing object with that name has
   * the same entries.
   */
  async uploadSegment({ object, bytes }: EncodedSegment, attempt: Attempt): Promise<number> {
    const name = objectName(object);
    const sizeBytes = await this.#upload(name, this.#options.sealer.seal(name, bytes), attempt);
    this.counts.segmentsUploaded += 1;
    return sizeBytes;
  }

  /** Writes a snapshot of the store to the spool. The store must be at the end of `chain` or later, and between two entries. */
  async spoolSnapshot({ id, end }: OwnChain, wallMs: number, attempt: Attempt): Promise<SnapshotObject> {
    const { store, core } = this.#driver;
    const snapshot = store.openSnapshot();
    const close = (): void => snapshot.close();
    attempt.signal.addEventListener('abort', close);
    try {
      const { appliedIndex: index, revision } = snapshot;
      const header = { clusterId: id.clusterId, description: core.describeSnapshot(toLogIndex(index)) };
      const { link } = await this.#log.link(end.link, end.index + 1, index, attempt);
      const object: SnapshotObject = { kind: 'snapshot', ...id, index, revision, wallMs, link };
      await this.spool.write(
        this.#options.sealer.seal(objectName(object), this.#fileOf(snapshot, header, attempt)),
      );
      return object;
    } finally {
      attempt.signal.removeEventListener('abort', close);
      close();
    }
  }

  /** Uploads what is in the spool. Resolves with its size. */
  async uploadSnapshot(object: SnapshotObject, attempt: Attempt): Promise<number> {
    const sizeBytes = await this.#upload(objectName(object), this.spool.read(), attempt);
    this.counts.snapshotsUploaded += 1;
    return sizeBytes;
  }

  async *#fileOf(
    snapshot: StoreSnapshot,
    header: SnapshotHeader,
    attempt: Attempt,
  ): AsyncGenerator<Uint8Array, void> {
    const encoder = new SnapshotEncoder(header);
    yield encoder.header();
    attempt.progressed();
    for await (const chunk of snapshot.backupStream()) {
      yield encoder.block(chunk);
      await pause(this.#driver.clock);
      attempt.progressed();
    }
    // An abort closes the snapshot, which ends the stream early. Throw then, instead of writing the footer.
    attempt.progressed();
    yield encoder.footer();
  }

  async #upload(name: string, sealed: AsyncIterable<Uint8Array>, attempt: Attempt): Promise<number> {
    let sizeBytes = 0;
    async function* counted(): AsyncGenerator<Uint8Array, void> {
      for await (const piece of withProgress(sealed, attempt)) {
        sizeBytes += piece.length;
        yield piece;
      }
    }
    const content = counted();
    try {
      await this.#options.bucket.create(name, content, attempt.signal, () => {
        if (!attempt.signal.aborted) attempt.progressed();
      });
    } finally {
      // A bucket may stop reading before the end, which would leave the spool file open.
      await content.return();
    }
    attempt.progressed();
    this.counts.uploadedBytes += sizeBytes;
    return sizeBytes;
  }
}
