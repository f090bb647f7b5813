import { stat } from 'node:fs/promises';
import type { Clock, Logger, Timer } from '@quorate/replica';
import {
  diskErrorCode,
  type File,
  type FileLock,
  type FileSystem,
  type LockResult,
  type OpenMode,
  StorageError,
} from '@quorate/storage';

const checkIntervalMs = 1_000;
/** A process that merely asks for the lock can make one renewal fail. */
const failedRenewalsMax = 3;
const segmentPath = /\/(log|durability)\/\d{16}\.wal$/;
/** The main file of each engine. A member has only one of them. */
const engineFiles = ['state/store.sqlite', 'state/data.mdb', 'state/segments.manifest'];
/**
 * The files and folders that must stay in the directory once they were seen there. They are replaced by renames, so
 * only their names count.
 */
const lastingNames = ['identity.json', 'snapshot', 'state', ...engineFiles];

/** Resolves to a unique identity of a file, or to null if the file does not exist. Rejects on any other disk error. */
export type IdentifyFile = (path: string) => Promise<string | null>;

/** The directory that is locked through this file system. */
type Held = {
  readonly path: string;
  readonly lock: FileLock;
  readonly lockId: string | null;
  /**
   * The WAL segments that the member has opened or created, and not removed, with their identities. An identity is null
   * if it could not be read.
   */
  readonly segments: Map<string, string | null>;
  /** The entries of `lastingNames` that were seen, with their identities at that time. */
  readonly seen: Map<string, string>;
  failedRenewals: number;
};

/**
 * The file system of one member. It notices when the data directory that was locked through it is deleted, moved,
 * replaced or unmounted, in whole or in part. Writes to an open file succeed even then, but a restart would not find
 * them.
 *
 * It checks once a second and before each change of a directory entry, and adds no cost to a write. After a loss it
 * changes no entry in the directory, which may belong to another member by now. A disk error or a slow disk does not
 * count as a loss.
 */
export class GuardedFileSystem implements FileSystem {
  readonly #inner: FileSystem;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #identify: IdentifyFile;
  readonly #losing = Promise.withResolvers<StorageError>();
  #loss: StorageError | null = null;
  #held: Held | null = null;
  #timer: Timer | null = null;

  constructor(inner: FileSystem, clock: Clock, logger: Logger, identify: IdentifyFile = identifyFile) {
    this.#inner = inner;
    this.#clock = clock;
    this.#logger = logger;
    this.#identify = identify;
  }

  /** Resolves when the directory is found to be lost. Never rejects. */
  get lost(): Promise<StorageError> {
    return this.#losing.promise;
  }

  /** Checks regularly, until the lock is released. Call it when the member has opened its files. */
  async watch(): Promise<void> {
    const held = this.#held;
    if (held === null) return;
    await this.#check(held);
    if (this.#held !== held || this.#loss !== null) return;
    this.#timer = this.#clock.setTimer(checkIntervalMs, () => void this.watch());
  }

  /**
   * Returns the error for the loss of the directory if it is lost, and otherwise `failure`. Missing files can look like
   * corruption, and a member that then repaired or replaced itself would do so in a directory that is not its own.
   * Never rejects.
   */
  async explain(failure: Error): Promise<Error> {
    const checked = Promise.withResolvers<void>();
    const timer = this.#clock.setTimer(checkIntervalMs, checked.resolve);
    if (this.#held === null) checked.resolve();
    else void this.#check(this.#held).then(checked.resolve);
    await checked.promise;
    timer.cancel();
    return this.#loss ?? failure;
  }

  async open(path: string, mode: OpenMode): Promise<File> {
    if (mode !== 'read') await this.#beforeChange(path);
    const file = await this.#inner.open(path, mode);
    await this.#noteSegment(path);
    return file;
  }

  async list(directory: string): Promise<readonly string[]> {
    return this.#inner.list(directory);
  }

  async makeDirectory(path: string): Promise<boolean> {
    await this.#beforeChange(path);
    return this.#inner.makeDirectory(path);
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#beforeChange(to);
    // The member itself quarantines a damaged state, and a check may run meanwhile.
    this.#forget(from);
    await this.#inner.rename(from, to);
    this.#forget(from);
    await this.#noteSegment(to);
  }

  async remove(path: string): Promise<void> {
    await this.#beforeChange(path);
    this.#held?.segments.delete(path);
    await this.#inner.remove(path);
  }

  async syncDirectory(path: string): Promise<void> {
    await this.#inner.syncDirectory(path);
  }

  async lock(path: string): Promise<LockResult> {
    const result = await this.#inner.lock(path);
    if (result.kind === 'held') return result;
    const { lock } = result;
    this.#held = {
      path: path.slice(0, path.lastIndexOf('/')),
      lock,
      lockId: await this.#tolerate(this.#identify(path)),
      segments: new Map(),
      seen: new Map(),
      failedRenewals: 0,
    };
    const release = async (): Promise<void> => {
      this.#held = null;
      this.#timer?.cancel();
      await lock.release();
    };
    return { kind: 'acquired', lock: { release } };
  }

  #forget(moved: string): void {
    const held = this.#held;
    for (const name of held?.seen.keys() ?? []) {
      if (`${held?.path}/${name}/`.startsWith(`${moved}/`)) held?.seen.delete(name);
    }
  }

  async #noteSegment(path: string): Promise<void> {
    const segments = this.#held?.segments;
    if (segments === undefined || !segmentPath.test(path) || segments.has(path)) return;
    segments.set(path, null);
    const id = await this.#tolerate(this.#identify(path));
    if (segments.has(path)) segments.set(path, id);
  }

  async #beforeChange(path: string): Promise<void> {
    const held = this.#held;
    if (held === null || !path.startsWith(`${held.path}/`)) return;
    this.#conclude(held, await this.#tolerate(this.#change(`${held.path}/lock`, held.lockId)));
    if (this.#loss !== null) throw this.#loss;
  }

  async #check(held: Held): Promise<void> {
    // Check twice, because a rename over a file is not atomic on every file system.
    const isSuspect = (await this.#tolerate(this.#findLoss(held))) !== null;
    if (isSuspect) this.#conclude(held, await this.#tolerate(this.#findLoss(held)));
  }

  /** Describes the first difference from how the member left the directory. Null if there is no difference. */
  async #findLoss(held: Held): Promise<string | null> {
    const { path, lock, segments, seen } = held;
    const ofLock = await this.#change(`${path}/lock`, held.lockId);
    if (ofLock !== null) return ofLock;
    const paths = [...segments.keys()].sort();
    for (const [at, segment] of paths.entries()) {
      // Some file systems keep the identity of a file only while it is open, as the last segment of each log is.
      const isOpen = paths[at + 1]?.startsWith(segment.slice(0, segment.lastIndexOf('/'))) !== true;
      const change = await this.#change(segment, isOpen ? (segments.get(segment) ?? null) : null);
      if (change !== null && segments.has(segment)) return change;
    }
    const hasOpenState = engineFiles.some((name) => seen.has(name));
    for (const name of lastingNames) {
      if (hasOpenState && engineFiles.includes(name) && !seen.has(name)) continue;
      const file = `${path}/${name}`;
      const id = await this.#identify(file);
      const change = describeChange(file, id, name === 'state' && hasOpenState ? seen.get(name) : null);
      if (change !== null && seen.has(name)) return change;
      if (id !== null && !seen.has(name)) seen.set(name, id);
    }
    if (this.#held !== held) return null;
    held.failedRenewals = lock.renew?.() === false ? held.failedRenewals + 1 : 0;
    return held.failedRenewals >= failedRenewalsMax ? `another process has taken ${path}/lock` : null;
  }

  async #change(path: string, expectedId: string | null): Promise<string | null> {
    return describeChange(path, await this.#identify(path), expectedId);
  }

  /**
   * Returns null if the check fails with an error. The next check tries again, and a failed disk stops the member's
   * writes anyway.
   */
  async #tolerate(look: Promise<string | null>): Promise<string | null> {
    try {
      return await look;
    } catch (error) {
      this.#logger.debug({ err: error }, 'could not check the data directory');
      return null;
    }
  }

  #conclude(held: Held, finding: string | null): void {
    if (finding === null || this.#held !== held || this.#loss !== null) return;
    const reason = `the data directory ${held.path} was deleted, moved, replaced or unmounted while the member was running: ${finding}`;
    const message = `${reason}. No start would find what the member writes now. Put its directory back and start it again; if the data is gone, replace the member or restore a backup`;
    this.#loss = new StorageError('disk-failed', message, { file: held.path, reason });
    this.#logger.error({ code: this.#loss.code }, `the member stops: ${message}`);
    this.#losing.resolve(this.#loss);
  }
}

/** Without `expectedId`, any file of that name will do. */
function describeChange(path: string, id: string | null, expectedId: string | null = null): string | null {
  if (id === null) return `${path} is gone`;
  return expectedId === null || id === expectedId
    ? null
    : `${path} is not the one that the member has opened`;
}

/** Identifies a file by device and inode. The inode of an open file is not reused, even after the file was deleted. */
export async function identifyFile(path: string): Promise<string | null> {
  try {
    const { dev, ino } = await stat(path, { bigint: true });
    return `${dev}:${ino}`;
  } catch (error) {
    const code = diskErrorCode(error);
    if (code === 'ENOENT' || code === 'ENOTDIR') return null;
    throw error;
  }
}
