import { closeSync, constants, ftruncateSync, openSync, readFileSync, writeSync } from 'node:fs';
import { uptime } from 'node:os';
import type { Logger, MachineTime, RenewalFile } from '@quorate/replica';
import { crc32, diskErrorCode, type FileSystem } from '@quorate/storage';

export type RenewalFileOptions = Pick<RenewalFile, 'hasOutsideOwners' | 'clockStepMs'> & {
  readonly fileSystem: FileSystem;
  readonly logger: Logger;
  /** Whether a missing file is created. */
  readonly creates: boolean;
};

/**
 * `hrtime` is taken to count from boot only if it exceeds the process's age by more than this. In Bun and Deno it
 * starts with the process.
 */
const bootLeadMinMs = 1_000;

/** The real renewal file. It has its own file descriptor, because a `FileSystem` would flush each write. */
export class NodeRenewalFile implements RenewalFile {
  readonly path: string;
  readonly found: Uint8Array;
  readonly hasOutsideOwners: boolean;
  readonly clockStepMs: () => number;
  readonly #descriptor: number;
  readonly #bootId: number = readBootId();

  /** Opens the file in the directory of the state machine. Null if there is none, or if it cannot be used. Never rejects. */
  static async open(directory: string, options: RenewalFileOptions): Promise<NodeRenewalFile | null> {
    const { fileSystem, logger, creates } = options;
    const path = `${directory}/renewals`;
    try {
      try {
        return NodeRenewalFile.#openExisting(path, options);
      } catch (error) {
        const code = diskErrorCode(error);
        // A file of another user, or a read-only one, is replaced.
        if (code === 'EACCES' || code === 'EPERM') await fileSystem.remove(path);
        else if (code !== 'ENOENT') throw error;
        else if (!creates) return null;
      }
      await (await fileSystem.open(path, 'create')).close();
      return NodeRenewalFile.#openExisting(path, options);
    } catch (error) {
      logger.warn(
        { err: error, standing: 'renewals' },
        `cannot use ${path}, so each renewal of a new lock is a write to the log`,
      );
      return null;
    }
  }

  static #openExisting(path: string, options: RenewalFileOptions): NodeRenewalFile {
    const descriptor = openSync(path, constants.O_RDWR | constants.O_NOFOLLOW);
    try {
      return new NodeRenewalFile(path, descriptor, readFileSync(descriptor), options);
    } catch (error) {
      closeSync(descriptor);
      throw error;
    }
  }

  private constructor(path: string, descriptor: number, found: Uint8Array, options: RenewalFileOptions) {
    this.path = path;
    this.#descriptor = descriptor;
    this.found = found;
    this.hasOutsideOwners = options.hasOutsideOwners;
    this.clockStepMs = options.clockStepMs;
  }

  now(): MachineTime {
    const ageMs = process.uptime() * 1000;
    const hrtimeMs = Number(process.hrtime.bigint()) / 1e6;
    const awakeMs = hrtimeMs - ageMs > bootLeadMinMs ? hrtimeMs : null;
    return { wallMs: Date.now(), uptimeMs: uptime() * 1000, awakeMs, bootId: this.#bootId };
  }

  write(source: Uint8Array, position: number): void {
    for (let done = 0; done < source.length; )
      done += writeSync(this.#descriptor, source, done, source.length - done, position + done);
  }

  empty(): void {
    ftruncateSync(this.#descriptor, 0);
  }

  close(): void {
    closeSync(this.#descriptor);
  }
}

/** See `MachineTime.bootId`. Only Linux has a boot id, and a sandbox may hide it or replace it with an empty file. */
function readBootId(): number {
  if (process.platform !== 'linux') return 0;
  try {
    return crc32(readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim());
  } catch {
    // Without the id, a lease only lasts longer. Runtimes differ in the errors by which they deny access.
    return 0;
  }
}
