import type { LogIndex, SnapshotDescription } from '@quorate/raft';
import type { SnapshotDraft } from '@quorate/storage';
import { ReplicaError } from '../replica-error.ts';
import { pause } from '../pause.ts';
import type { SnapshotDriver } from './snapshot-driver.ts';

export type MadeSnapshot = { readonly description: SnapshotDescription; readonly contentBytes: number };

/** Wants to read a snapshot before it is complete. */
export interface DraftReader {
  /** Takes a file whose beginning is on the disk, and closes it later. If this throws, the snapshot is aborted. */
  drafted(draft: SnapshotDraft): void;
}

/** Writes snapshots of this member's state machine to files, one at a time, in the background. */
export class SnapshotMaker {
  readonly #driver: SnapshotDriver;
  #making: Promise<MadeSnapshot> | null = null;
  /** Waits for the draft of the snapshot that is being made. */
  #reader: DraftReader | null = null;
  #closed = false;

  constructor(driver: SnapshotDriver) {
    this.#driver = driver;
  }

  /**
   * Makes a snapshot, or waits for the snapshot in progress. Resolves when the file is complete and durable. Rejects
   * with `stopped`, or with a StorageError, which leaves no file and may be retried. `reader` gets the file while it is
   * being written, unless the file is complete after a write or two.
   */
  async make(reader: DraftReader | null): Promise<MadeSnapshot> {
    this.#reader ??= reader;
    this.#making ??= this.#write().finally(() => {
      this.#making = null;
      this.#reader = null;
    });
    return this.#making;
  }

  /** Resolves when no snapshot is in progress. */
  async idle(): Promise<void> {
    await this.#making?.catch(() => undefined);
  }

  /** Aborts the snapshot in progress. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.idle();
  }

  async #write(): Promise<MadeSnapshot> {
    const { options, core, store, clock, logger } = this.#driver;
    const { clusterId, snapshots } = options;
    const startedMs = clock.monotonicMs();
    const snapshot = store.openSnapshot();
    try {
      const description = core.describeSnapshot(snapshot.appliedIndex as LogIndex);
      // The file grows by as much as another member fetches at a time.
      const writeBytes = snapshots.transfer.chunkMaxBytes * snapshots.transfer.windowChunks;
      const writer = await snapshots.directory.create({ clusterId, description }, writeBytes);
      let bytes = 0;
      try {
        for await (const chunk of snapshot.stream()) {
          bytes += chunk.length;
          await writer.write(chunk);
          if (this.#reader !== null && writer.writtenBytes > 0) {
            this.#reader.drafted(await writer.openDraft());
            this.#reader = null;
          }
          await pause(clock);
          this.#checkOpen();
        }
        await writer.finish();
      } catch (error) {
        await writer.discard();
        throw error;
      }
      const { threadFailure } = snapshot;
      if (threadFailure !== null) {
        const message = `the thread that reads the store for snapshots has failed: ${threadFailure.message}`;
        logger.warn({ err: threadFailure }, message);
      }
      const ms = Math.round(clock.monotonicMs() - startedMs);
      logger.info(
        { index: description.index, bytes, ms },
        `made a snapshot of entry ${description.index}: ${bytes} bytes in ${ms} ms`,
      );
      return { description, contentBytes: bytes };
    } finally {
      snapshot.close();
    }
  }

  #checkOpen(): void {
    if (this.#closed) {
      throw new ReplicaError('stopped', 'the member is stopping');
    }
  }
}
