import type { ServerConfiguration } from '@quorate/server/configuration';
import {
  checkSharedDirectory,
  createDataDirectory,
  importLmdbIfNeeded,
  loadStartCode,
  lockDirectory,
  WallClockWatch,
} from '@quorate/server/directory-host';
import type { FileLock, LockResult } from '@quorate/storage';
import { memberLogger } from '../member-logger.ts';
import type { OpenMemberOptions } from '../member-options.ts';
import { withClientTls } from '../member-secret.ts';
import { OptionWords } from '../option-words.ts';
import { importLocalHandle, needsOwnClient } from '../running-member.ts';
import { type HostingProcess, SharedHost } from './shared-host.ts';

/** What only a process that may host needs. It is the whole server, so the others do not load it. */
export class Hosting implements Disposable {
  /** The absolute path of the data directory, without symbolic links. */
  readonly dataDir: string;
  readonly #hasSearchedBackup: boolean;
  /** It runs from now on, because a takeover must know of a step that happened before. */
  readonly #wallClock = WallClockWatch.start();

  /**
   * Creates the directory, and loads all that a later takeover needs. A takeover does not create the directory: if that is gone,
   * an empty store must not take its place. Rejects with a `ServerError`.
   */
  static async prepare(options: OpenMemberOptions, configuration: ServerConfiguration): Promise<Hosting> {
    await importLmdbIfNeeded(configuration);
    const [dataDir] = await Promise.all([
      createDataDirectory(configuration.dataDir),
      loadStartCode(configuration),
      needsOwnClient(options) && importLocalHandle().then(async () => withClientTls(options, configuration)),
    ]);
    const words = new OptionWords(options.settings ?? {});
    const logger = memberLogger(options, configuration, words);
    const hasSearchedBackup = await checkSharedDirectory(
      { ...configuration, dataDir },
      logger,
      options.signal,
    ).catch((error: unknown) => {
      throw words.error(error);
    });
    return new Hosting(dataDir, hasSearchedBackup);
  }

  private constructor(dataDir: string, hasSearchedBackup: boolean) {
    this.dataDir = dataDir;
    this.#hasSearchedBackup = hasSearchedBackup;
  }

  async lock(): Promise<LockResult> {
    return lockDirectory(this.dataDir);
  }

  async open(lock: FileLock, owner: HostingProcess): Promise<SharedHost> {
    return SharedHost.open(lock, owner, this.#wallClock, this.#hasSearchedBackup);
  }

  [Symbol.dispose](): void {
    this.#wallClock[Symbol.dispose]();
  }
}
