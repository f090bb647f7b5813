import type { StatsFs } from 'node:fs';
import { statfs } from 'node:fs/promises';

/** The space on the disk of a directory. */
export type Space = { readonly freeBytes: number; readonly sizeBytes: number };

/** The result of `statfs`. Node.js 22 and early versions of 24 have no `frsize`. */
type BlockCounts = Pick<StatsFs, 'bavail' | 'blocks' | 'bsize'> & { readonly frsize?: number };

/**
 * Blocks are counted in `frsize`. `bsize` is the best size of a transfer: the same on most file systems, but 256 times as
 * much on a directory that Docker Desktop shares.
 */
export function toSpace({ bavail, blocks, bsize, frsize = 0 }: BlockCounts): Space {
  const blockBytes = frsize > 0 ? frsize : bsize;
  return { freeBytes: bavail * blockBytes, sizeBytes: blocks * blockBytes };
}

/** Null if the file system does not tell. */
export async function readSpace(directory: string): Promise<Space | null> {
  return statfs(directory).then(toSpace, () => null);
}

/**
 * Remembers how much space a disk has. Nobody waits for the disk, which may hang: a reader gets the space at the reading
 * before.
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
