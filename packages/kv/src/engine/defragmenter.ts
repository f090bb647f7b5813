import { renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import type { Engine, EngineBatch } from './engine.ts';
import { EngineCopy } from './engine-copy.ts';
import { fileSystemError, freeBytes, syncDirectory, syncFileNow } from './engine-directory.ts';
import { EngineError } from './engine-error.ts';

/** The subdirectory of an engine in which a copy is built, for a defragmentation or a switch to another engine. */
export const copyDirectoryName = 'defragment';
/** A copy leaves free disk space for the member's writes: the size of the data, clamped to these limits. */
const reserveMinBytes = 16 * 1024 * 1024;
const reserveMaxBytes = 128 * 1024 * 1024;

/** What a `Defragmenter` needs of a kind of engine that has all data in one file. */
export interface ReplaceableFile<Kind extends Engine> {
  readonly path: string;
  /** Opens an empty engine that starts no threads. */
  openCopy(directory: string): Kind;
  /** Closes the engine or its copy synchronously. Throws unless its main file then holds all the data. */
  disconnect(engine: Kind): void;
  /** Opens the engine's file again, and makes the names in its directory durable. */
  reconnect(): void;
  /** Calls `work` at a moment when no thread has the file open, or not at all if this is a bad time. */
  withoutThreads(work: () => void): Promise<void>;
}

/**
 * Replaces an engine's file by a dense copy, while the engine is in use.
 *
 * The copy is built in a directory beside the file, and catches up with new commits. The last step is synchronous: it
 * completes and flushes the copy, closes both files, and renames one over the other. So a crash leaves the old file or
 * the new one.
 */
export class Defragmenter<Kind extends Engine> {
  readonly #engine: Kind;
  readonly #file: ReplaceableFile<Kind>;
  readonly #directory: string;
  readonly #holders = new Set<object>();
  #copy: EngineCopy | null = null;
  #running: Promise<void> | null = null;
  #isClosed = false;

  constructor(engine: Kind, file: ReplaceableFile<Kind>) {
    this.#engine = engine;
    this.#file = file;
    this.#directory = path.dirname(file.path);
  }

  get isRunning(): boolean {
    return this.#running !== null;
  }

  /** Keeps the file from being replaced until the returned function is called. */
  hold(): () => void {
    const holder = {};
    this.#holders.add(holder);
    return () => this.#holders.delete(holder);
  }

  /** Must be called after each commit of the engine. */
  committed(batch: EngineBatch): void {
    this.#copy?.follow(batch);
  }

  /** See `Engine.defragment`. A call during a run joins it. */
  run(pause: () => Promise<void>): Promise<void> {
    return (this.#running ??= this.#run(pause)
      .catch((error: unknown) => {
        throw error instanceof EngineError ? error : fileSystemError(error, this.#directory);
      })
      .finally(() => {
        this.#running = null;
      }));
  }

  /** Aborts a running defragmentation. The caller of `run` gets the error. */
  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#running !== null) await Promise.allSettled([this.#running]);
  }

  async #run(pause: () => Promise<void>): Promise<void> {
    this.#check();
    removeUnfinishedCopy(this.#directory);
    let target: Kind | null = null;
    try {
      const opened = this.#file.openCopy(path.join(this.#directory, copyDirectoryName));
      target = opened;
      const copy = new EngineCopy(this.#engine, opened);
      this.#copy = copy;
      while (this.#copy !== null) {
        await pause();
        this.#check();
        if (!copy.step() || this.#holders.size > 0) continue;
        await this.#file.withoutThreads(() => {
          if (this.#holders.size === 0 && copy.step()) this.#replaceBy(opened);
        });
      }
    } finally {
      this.#copy = null;
      await target?.close();
      removeUnfinishedCopy(this.#directory);
    }
  }

  /** Gives up before the disk is full, which would stop the member. */
  #check(): void {
    const where = { path: this.#file.path };
    if (this.#isClosed) throw new EngineError('failed', `${where.path} is being closed`, where);
    const { inUseBytes } = this.#engine.size();
    const reserveBytes = Math.min(Math.max(inUseBytes, reserveMinBytes), reserveMaxBytes);
    if (freeBytes(this.#directory) >= reserveBytes) return;
    throw new EngineError('disk-full', `the disk has no room for a copy of ${where.path}`, where);
  }

  #replaceBy(target: Kind): void {
    const copyFile = path.join(this.#directory, copyDirectoryName, path.basename(this.#file.path));
    this.#copy = null;
    this.#file.disconnect(target);
    syncFileNow(copyFile);
    try {
      this.#file.disconnect(this.#engine);
      // After a power failure, the old file's WAL must not reappear beside the new file.
      syncDirectory(this.#directory);
      renameSync(copyFile, this.#file.path);
    } finally {
      // If this fails the engine stays closed, and the store fails with its next call.
      this.#file.reconnect();
    }
  }
}

/** Removes what a defragmentation or a switch of engines has left in an engine's directory. Throws an EngineError. */
export function removeUnfinishedCopy(directory: string): void {
  try {
    rmSync(path.join(directory, copyDirectoryName), { recursive: true, force: true });
  } catch (error) {
    throw fileSystemError(error, directory);
  }
}
