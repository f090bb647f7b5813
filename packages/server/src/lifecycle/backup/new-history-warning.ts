import { advice, logged, setting } from '@quorate/protocol/internal';
import { messageOf } from '@quorate/protocol/internal/realms';
import type { Logger, Replica } from '@quorate/replica';
import {
  type BackupQuery,
  type BootstrapGuard,
  describeBackup,
  type HistoryObserver,
  type OwnBackup,
  searchBucket,
  sourcesOf,
} from '@quorate/replica/internal';
import type { FileSystem } from '@quorate/storage';
import { writeMark } from '@quorate/storage/internal';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { searchOlderHistory } from './search-folder.ts';

export type NewHistoryOptions = {
  readonly configuration: Pick<ServerConfiguration, 'dataDir' | 'backupDir' | 'startEmpty'>;
  /** Undefined if the member has no backup. */
  readonly bootstrapGuard: BootstrapGuard | undefined;
  readonly fileSystem: FileSystem;
  readonly logger: Logger;
};

/**
 * A marker file that suppresses the warning. It is written after `start-empty`. It is also written after a warning
 * about `backup-dir`, because the first snapshot of the new timeline may be a whole interval away.
 */
const markName = 'new-history';

/**
 * Warns when a member begins to back up a new timeline beside an older timeline of its cluster. That happens if a lost
 * data directory was recreated by a process without the backup's options, so that no `BootstrapGuard` could refuse the
 * bootstrap.
 */
export class NewHistoryWarning implements HistoryObserver {
  readonly #options: NewHistoryOptions;
  readonly #logger: Logger;
  readonly #stopped = new AbortController();
  /** Resolves to null if the member needs no warning. */
  readonly #member = Promise.withResolvers<Replica | null>();
  #marking: Promise<void> | null = null;

  constructor(options: NewHistoryOptions) {
    this.#options = options;
    this.#logger = options.logger.child({ component: 'backup' });
  }

  /** Call this after `BootstrapGuard.watch`. Does not wait for `backup-dir`, which may hang. Never rejects. */
  async watch(member: Replica): Promise<void> {
    const { configuration, fileSystem, bootstrapGuard } = this.#options;
    const { backupDir } = configuration;
    const isSuspect = await this.#isSuspect(member).catch((error: unknown) => this.#giveUp(error));
    this.#member.resolve(isSuspect ? member : null);
    if (!isSuspect || backupDir === null || bootstrapGuard?.covers('backup-dir') !== false) return;
    void searchOlderHistory(fileSystem, backupDir, this.#query(member, Infinity))
      .then(async (found) => {
        if (this.#warn(found)) await this.#mark();
      })
      .catch((error: unknown) => this.#giveUp(error));
  }

  async beginsHistory(startMs: number): Promise<void> {
    const guard = this.#options.bootstrapGuard;
    const member = await this.#member.promise;
    if (member === null || guard?.options.backup === undefined || guard.covers('backup-url')) return;
    await searchBucket(guard.options.backup, this.#query(member, startMs)).then(
      (found) => this.#warn(found),
      (error: unknown) => {
        // Report the failure, because no later start searches again once the timeline has a chain.
        if (this.#stopped.signal.aborted) return;
        const message = `begins to back up a new history, and could not look for an older one beside it: ${messageOf(error)}. If this store lacks data, see "quorate backup list"`;
        this.#logger.warn({ code: 'new-history', err: error }, message);
      },
    );
  }

  /** Aborts the searches without waiting for them. Nothing is written after the promise has resolved. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    await Promise.allSettled([this.#marking]);
  }

  /**
   * Whether to search for an older timeline. A member that has joined never searches, because it does not know how its
   * cluster began.
   */
  async #isSuspect({ directory: { identity } }: Replica): Promise<boolean> {
    const { configuration, fileSystem, bootstrapGuard } = this.#options;
    const { dataDir, startEmpty = false } = configuration;
    if (identity.joinedAt !== undefined || sourcesOf(identity) !== null) return false;
    if (bootstrapGuard === undefined && !startEmpty) return false;
    if ((await fileSystem.list(dataDir)).includes(markName)) return false;
    if (startEmpty) await this.#mark();
    return !startEmpty;
  }

  async #mark(): Promise<void> {
    const { fileSystem, configuration } = this.#options;
    this.#marking = writeMark(fileSystem, `${configuration.dataDir}/${markName}`);
    await this.#marking;
  }

  #query(member: Replica, bootstrappedMs: number): BackupQuery {
    const { clusterId, historyId, configuration } = member.status();
    return {
      initialMembers: { clusterId, members: configuration.addresses },
      running: { bootstrappedMs, historyId },
      signal: this.#stopped.signal,
    };
  }

  /** Returns whether there was something to warn of. */
  #warn(found: OwnBackup | null): boolean {
    if (found === null || this.#stopped.signal.aborted) return false;
    const message = advice`begins to back up a new history beside an older one: ${describeBackup(found)}, whose data this store lacks. Its data directory was probably lost, and created anew without the backup's options. To get that data back, stop the member and restore that backup: see docs/operating/restore.md. If it is of another cluster with the same id, give each its own ${setting(found.kind === 'url' ? 'backup-url' : 'backup-dir')}`;
    this.#logger.warn(...logged({ code: 'new-history' }, message));
    return true;
  }

  /** Logs only at debug level, because the code that writes to a failing disk or folder reports the failure. */
  #giveUp(error: unknown): false {
    this.#logger.debug(
      { err: error },
      `could not look for the backup of an older history: ${messageOf(error)}`,
    );
    return false;
  }
}
