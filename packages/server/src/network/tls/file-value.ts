import type { Logger } from '@quorate/replica';
import type { FileSystem } from '@quorate/storage';
import { changedFiles, type FileContents, readFiles } from './credential-files.ts';
import { CredentialsError } from './credentials-error.ts';

export type FileValueOptions<Value> = {
  readonly files: readonly string[];
  /** Parses the files into the value. Throws or rejects with a CredentialsError if the files cannot be used. */
  readonly read: (contents: FileContents) => Value | Promise<Value>;
  readonly fileSystem: FileSystem;
  readonly logger: Logger;
};

/**
 * A value that is parsed from some files, and reloaded when they change. The files may be symbolic links, and may be
 * replaced one after the other. While the new files cannot be used, the old value is kept.
 */
export class FileValue<Value> {
  readonly #options: FileValueOptions<Value>;
  #contents: FileContents;
  #value: Value;
  /** The problem that the last check found, and how many consecutive checks have found it. */
  #problem: string | null = null;
  #sightings = 0;

  /** Rejects with a CredentialsError. */
  static async open<Value>(options: FileValueOptions<Value>): Promise<FileValue<Value>> {
    const contents = await readFiles(options.files, options.fileSystem);
    return new FileValue(options, contents, await options.read(contents));
  }

  private constructor(options: FileValueOptions<Value>, contents: FileContents, value: Value) {
    this.#options = options;
    this.#contents = contents;
    this.#value = value;
  }

  get value(): Value {
    return this.#value;
  }

  /** Reloads the value if the files have changed. Resolves with the paths whose new content is now in use. */
  async look(): Promise<readonly string[]> {
    const { files, read, fileSystem, logger } = this.#options;
    try {
      const contents = await readFiles(files, fileSystem);
      const changed = changedFiles(this.#contents, contents);
      if (changed.length > 0) this.#value = await read(contents);
      this.#contents = contents;
      if (this.#problem !== null)
        logger.debug({ resolved: files.join() }, 'the files for TLS can be used again');
      this.#problem = null;
      return changed;
    } catch (error) {
      if (!(error instanceof CredentialsError)) throw error;
      this.#report(error.message);
      return [];
    }
  }

  /** Logs a problem on the second check that finds it. At the first, somebody may still be replacing the files. */
  #report(problem: string): void {
    this.#sightings = problem === this.#problem ? this.#sightings + 1 : 1;
    this.#problem = problem;
    if (this.#sightings !== 2) return;
    this.#options.logger.error(
      { standing: this.#options.files.join() },
      `the files for TLS have changed, but cannot be used; the old ones stay in use: ${problem}`,
    );
  }
}
