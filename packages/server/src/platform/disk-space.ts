import type { StatsFs } from 'node:fs';
import { statfs } from 'node:fs/promises';

/** The space on the disk of a directory. */
export type Space = { readonly freeBytes: number; readonly sizeBytes: number };

/** The result of `statfs`. Node.js 22 and early versions of 24 have no `frsize`. */
type BlockCounts = Pick<StatsFs, 'bavail' | 'blocks' | 'bsize'> & { readonly frsize?: number };

/**
 * Blocks are counted in units of `frsize`. `bsize` is the preferred I/O size: the same on most file systems, but 256
 * times as large on a directory that Docker Desktop shares.
 */
export function toSpace({ bavail, blocks, bsize, frsize = 0 }: BlockCounts): Space {
  const blockBytes = frsize > 0 ? frsize : bsize;
  return { freeBytes: bavail * blockBytes, sizeBytes: blocks * blockBytes };
}

/** Null if the file system does not report its space. */
export async function readSpace(directory: string): Promise<Space | null> {
  return statfs(directory).then(toSpace, () => null);
}

/**
 * Caches the space of a disk. A read never waits for the disk, which may hang: it returns the last known value, and
 * starts a refresh.
 */
export class DiskSpace {
  readonly #directory: string;
  #last: Space | null = null;
  #isAsking = false;

  constructor(directory: string) {
    this.#directory = directory;
    this.#ask();
  }

  /** Null if it is not known. */
  read(): Space | null {
    this.#ask();
    return this.#last;
  }

  #ask(): void {
    if (this.#isAsking) return;
    this.#isAsking = true;
    const answered = (space: Space | null): void => {
      this.#last = space;
      this.#isAsking = false;
    };
    void readSpace(this.#directory).then(answered);
  }
}
