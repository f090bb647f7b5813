import { EngineError, type Store } from '@quorate/kv';
import {
  DataDirectory,
  type DataDirectoryOptions,
  type FileSystem,
  SnapshotDirectory,
  WriteAheadLog,
} from '@quorate/storage';
import { CleanupStack } from './cleanup-stack.ts';
import type { Clock, Logger } from './ports.ts';
import { pause } from './pause.ts';
import { ReplicaError } from './replica-error.ts';

export type MemberDataOptions = {
  readonly fileSystem: FileSystem;
  /** The member's data directory. It is created if it does not exist. */
  readonly path: string;
  /** See `DataDirectoryOptions`. */
  readonly identity: DataDirectoryOptions['identity'];
  /** Opens the state machine in its own directory. */
  readonly openStore: (directory: string) => Promise<Store>;
  readonly random: { integer(bound: number): number };
  readonly clock: Clock;
  readonly logger: Logger;
  /** See `WriteAheadLogOptions`. */
  readonly segmentMaxBytes?: number;
  readonly recoveredCacheMaxBytes?: number;
};

/** The data of one member on its disk, opened by one process. */
export class MemberData {
  readonly directory: DataDirectory;
  readonly log: WriteAheadLog;
  readonly store: Store;
  readonly snapshots: SnapshotDirectory;
  readonly #clock: Clock;
  readonly #logger: Logger;

  private constructor(
    directory: DataDirectory,
    log: WriteAheadLog,
    store: Store,
    snapshots: SnapshotDirectory,
    { clock, logger }: MemberDataOptions,
  ) {
    this.directory = directory;
    this.log = log;
    this.store = store;
    this.snapshots = snapshots;
    this.#clock = clock;
    this.#logger = logger;
  }

  /**
   * Opens everything. Quarantines a damaged state machine and opens an empty one, which is rebuilt from the log and from
   * other members. A damaged log is not repaired (docs/decisions/0011).
   *
   * Rejects with a StorageError, an EngineError, or the error of `identity` or `openStore`. Nothing is open then.
   */
  static async open(options: MemberDataOptions): Promise<MemberData> {
    const { fileSystem, openStore, logger, path, identity, random } = options;
    const { segmentMaxBytes, recoveredCacheMaxBytes } = options;
    const segments = segmentMaxBytes === undefined ? {} : { segmentMaxBytes };
    // These cleanups run only if opening fails. Closing the log writes a record, so it fails too on a full disk. That
    // error must not replace the one which says why the start failed.
    await using opened = new CleanupStack();
    const warn = (error: unknown): void => warnOfClosing(error, logger);
    const directory = await DataDirectory.open({ fileSystem, path, identity, random, ...segments });
    opened.defer(async () => directory.close().catch(warn));
    const snapshots = await SnapshotDirectory.open(fileSystem, directory.snapshotDirectory);
    const log = await WriteAheadLog.open({
      fileSystem,
      directory: directory.logDirectory,
      clock: options.clock,
      random,
      ...segments,
      ...(recoveredCacheMaxBytes === undefined ? {} : { recoveredCacheMaxBytes }),
    });
    opened.defer(async () => log.close().catch(warn));
    const store = await openStore(directory.stateDirectory).catch(async (error: unknown) => {
      if (!isStateDamage(error)) throw error;
      await setAsideState(error, directory, logger);
      return openStore(directory.stateDirectory);
    });
    if (store.isIndexFileDamaged) {
      const path = directory.stateDirectory;
      logger.warn(
        { path },
        'the index file is missing, old or damaged: built the index from the records instead',
      );
    }
    const { tornTail } = log.recovered;
    if (tornTail !== null) {
      logger.info(
        tornTail,
        `cut ${tornTail.bytes} bytes off ${tornTail.file}: a write that was never acknowledged`,
      );
    }
    opened.move();
    return new MemberData(directory, log, store, snapshots, options);
  }

  /**
   * Closes everything, even if closing one part fails. `failure` is the error that stopped the member, or null. A state
   * machine that caused the failure is quarantined, and the next start rebuilds it.
   */
  async close(failure: unknown): Promise<void> {
    await using closing = new CleanupStack();
    closing.defer(async () => this.directory.close());
    closing.defer(async () => {
      if (isStateDamage(failure)) await setAsideState(failure, this.directory, this.#logger);
    });
    closing.defer(async () => this.store.close(async () => pause(this.#clock)));
    closing.defer(async () => this.log.close());
  }

  /** Closes everything after a failed start. It never rejects, so that the caller can report why the start failed. */
  async abandon(failure: unknown): Promise<void> {
    try {
      await this.close(failure);
    } catch (error) {
      warnOfClosing(error, this.#logger);
    }
  }
}

function warnOfClosing(error: unknown, logger: Logger): void {
  logger.warn({ err: error }, `could not close everything: ${String(error)}`);
}

/**
 * Whether a member has stopped because its state machine is damaged or differs from the others. The log is intact then,
 * and the next start rebuilds the state machine.
 */
export function isStateDamage(error: unknown): error is EngineError | ReplicaError {
  return (
    (error instanceof EngineError && error.code === 'damaged') ||
    (error instanceof ReplicaError && error.code === 'corrupt')
  );
}

/**
 * Quarantines the state machine, whose files must be closed. Snapshots stay: a member with wrong records has removed
 * its own snapshots already, and the remaining snapshot is from another member.
 */
async function setAsideState(
  error: EngineError | ReplicaError,
  directory: DataDirectory,
  logger: Logger,
): Promise<void> {
  const moved = await directory.setAsideState();
  const kept = moved === null ? '' : `. The old one is kept in ${moved}`;
  logger.error(
    { err: error, moved },
    `${error.message}. The log is intact: the state machine is rebuilt from it and from the other members${kept}`,
  );
}
