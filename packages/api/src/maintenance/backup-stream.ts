import type { Store } from '@quorate/kv';
import { toLogIndex, toTerm } from '@quorate/raft';
import type { Replica } from '@quorate/replica';
import { SnapshotEncoder, type SnapshotHeader } from '@quorate/storage';
import { Pace } from '../calls/pace.ts';

/** How long to read before other work can run, in milliseconds. That is a few chunks. */
const burstMs = 2;

/** The part of the replica that a backup uses. */
export type BackedUpMember = Pick<Replica, 'status' | 'clock' | 'logger'> & {
  readonly store: Pick<Store, 'openSnapshot'>;
};

/**
 * Converts a snapshot's content to another file format. The function may read the content several times, but not
 * concurrently. Each step must be short, and may yield an empty chunk.
 */
export type BackupEncoding = (content: () => AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>;

/** A running backup. */
export type Backup = {
  readonly revision: number;
  /**
   * The bytes of a snapshot file (FORMAT.md of `storage`), or of the given encoding, in chunks of about 64 KiB. Can be
   * read once. Pauses between chunks, so that other work gets as much time. Closes the backup at the end.
   */
  readonly bytes: AsyncGenerator<Uint8Array, void>;
  /** Releases the state, which ends `bytes`. Idempotent. */
  readonly close: () => void;
};

/**
 * Starts a backup of everything that the member has applied. The member continues to work, but its files grow
 * meanwhile, so read the backup without delay. Throws a StoreError or an EngineError.
 */
export function openBackup(member: BackedUpMember, encoding?: BackupEncoding): Backup {
  const { clock, logger } = member;
  const { clusterId, configuration } = member.status();
  const snapshot = member.store.openSnapshot();
  const description = {
    index: toLogIndex(snapshot.appliedIndex),
    term: toTerm(snapshot.appliedTerm),
    configuration,
  };
  const encode = encoding ?? snapshotFile({ clusterId, description });
  let isClosed = false;
  const close = (): void => {
    isClosed = true;
    snapshot.close();
  };
  async function* bytes(): AsyncGenerator<Uint8Array, void> {
    try {
      const pace = new Pace(clock, { burstMs });
      let startedMs = clock.monotonicMs();
      for await (const block of encode(() => snapshot.backupStream())) {
        await pace.restAfter(startedMs);
        if (isClosed) return;
        if (block.length > 0) yield block;
        startedMs = clock.monotonicMs();
      }
    } catch (error) {
      // A closed snapshot ends early, which an encoding may mistake for corruption.
      if (!isClosed) throw error;
    } finally {
      const { threadFailure } = snapshot;
      if (threadFailure !== null) {
        const message = `the thread that reads the store for backups has failed: ${threadFailure.message}`;
        logger.warn({ err: threadFailure }, message);
      }
      close();
    }
  }
  return { revision: snapshot.revision, bytes: bytes(), close };
}

function snapshotFile(header: SnapshotHeader): BackupEncoding {
  return async function* (content) {
    const encoder = new SnapshotEncoder(header);
    yield encoder.header();
    for await (const chunk of content()) yield encoder.block(chunk);
    yield encoder.footer();
  };
}
