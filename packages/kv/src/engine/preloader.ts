import { readv } from 'node:fs';
import { promisify } from 'node:util';
import type { PreloadOptions } from './engine.ts';

/**
 * One read fills the same buffer many times, and so covers 16 MiB. Reads are large because the next one waits for a busy
 * event loop, and no larger because a shutdown waits for the current one.
 */
const bufferBytes = 256 * 1024;
const buffersPerRead = 64;

export type PreloadedFile = {
  readonly bytes: number;
  /** Calls `read` with a descriptor that stays open until `read` settles. Resolves with 0 if the file is gone. */
  withDescriptor(read: (descriptor: number) => Promise<number>): Promise<number>;
};

/**
 * Reads an engine's files once and in order, so that the operating system has them in its page cache. After a reboot,
 * records would otherwise come from the disk one by one. It opens and closes no file, and makes one read at a time.
 */
export class Preloader {
  readonly #warn: (warning: Error) => void;
  readonly #stopping = new AbortController();
  #running: Promise<number> | null = null;
  #reading: Promise<number> | null = null;

  constructor(warn: (warning: Error) => void) {
    this.#warn = warn;
  }

  /** See `Engine.preload`. `listFiles` is called after the delay, and never after `stop`. */
  run(options: PreloadOptions, listFiles: () => readonly PreloadedFile[]): Promise<number> {
    return (this.#running ??= this.#run(options, listFiles));
  }

  /** Starts no further read. Returns null if none is under way, or else a promise of its end. */
  stop(): Promise<unknown> | null {
    this.#stopping.abort();
    return this.#reading && Promise.allSettled([this.#reading]);
  }

  async #run(options: PreloadOptions, listFiles: () => readonly PreloadedFile[]): Promise<number> {
    const { signal } = this.#stopping;
    let totalBytes = 0;
    try {
      await options.sleep(options.delayMs, signal);
      signal.throwIfAborted();
      const files = listFiles();
      // The end of larger files would push their beginning out of the cache.
      if (files.reduce((sum, { bytes }) => sum + bytes, 0) > options.availableBytes()) return 0;
      const buffer = new Uint8Array(bufferBytes);
      const buffers = Array.from({ length: buffersPerRead }, () => buffer);
      for (const file of files) {
        for (let offset = 0; offset < file.bytes; ) {
          signal.throwIfAborted();
          this.#reading = file.withDescriptor(
            async (descriptor) => (await promisify(readv)(descriptor, buffers, offset)).bytesRead,
          );
          const bytes = await this.#reading.finally(() => (this.#reading = null));
          if (bytes === 0) break;
          offset += bytes;
          totalBytes += bytes;
          // A read keeps the process alive, and this pause lets it end.
          await options.sleep(1, signal);
        }
      }
    } catch (cause) {
      const message = 'cannot read the data into the page cache, so the first reads may be slow';
      if (!signal.aborted) this.#warn(new Error(message, { cause }));
    }
    return totalBytes;
  }
}
