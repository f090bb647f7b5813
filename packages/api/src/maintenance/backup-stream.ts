import type { Store } from '@quorate/kv';
import { toLogIndex, toTerm } from '@quorate/raft';
import type { Replica } from '@quorate/replica';
import { SnapshotEncoder } from '@quorate/storage';
import { Pace } from '../calls/pace.ts';

/** How long to read before other work gets a turn, in milliseconds. That is a few chunks. */
const burstMs = 2;

/** The part of the replica that a backup uses. */
export type BackedUpMember = Pick<Replica, 'status' | 'clock' | 'logger'> & {
  readonly store: Pick<Store, 'openSnapshot'>;
};

/** A running backup. */
export type Backup = {
  readonly revision: number;
  /**
   * The bytes of a snapshot file (FORMAT.md of `storage`) in chunks of about 64 KiB. Can be read once. Pauses between
   * chunks, so that other work gets as much time. Closes the backup at the end.
   */
  readonly bytes: AsyncGenerator<Uint8Array, void>;
  /** Releases the state, which ends `bytes`. Idempotent. */
  close(): void;
};

/**
 * Starts a backup of everything that the member has applied. The member continues to work, but compaction may have to
 * wait, so read the backup without delay. Throws a StoreError or an EngineError.
 */
export function openBackup(member: BackedUpMember): Backup {
  const { clock, logger } = member;
  const { clusterId, configuration } = member.status();
  const snapshot = member.store.openSnapshot();
  const description = {
    index: toLogIndex(snapshot.appliedIndex),
    term: toTerm(snapshot.appliedTerm),
    configuration,
  };
  const encoder = new SnapshotEncoder({ clusterId, description });
  let isClosed = false;
  const close = (): void => {
    isClosed = true;
    snapshot.close();
  };
  async function* bytes(): AsyncGenerator<Uint8Array, void> {
    try {
      yield encoder.header();
      const pace = new Pace(clock, { burstMs });
      let startedMs = clock.monotonicMs();
      for await (const chunk of snapshot.backupStream()) {
        const block = encoder.block(chunk);
        await pace.restAfter(startedMs);
        if (isClosed) return;
        yield block;
        startedMs = clock.monotonicMs();
      }
      if (!isClosed) yield encoder.footer();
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
