import { statfs } from 'node:fs/promises';
import { type Space, toSpace } from '@quorate/protocol/runtime';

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
