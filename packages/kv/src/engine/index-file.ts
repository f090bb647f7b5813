/**
 * A file beside an engine's data, for a copy of the store's index (see `IndexCheckpointer`). It is never flushed. So
 * after a crash it may be missing, cut off, damaged or older than the data, and the reader must notice that.
 */
export interface IndexFile {
  /**
   * Begins writing new content, and discards any unfinished content. Throws an EngineError, as `append` and `finish`
   * do.
   */
  begin(): void;
  append(part: Uint8Array): void;
  /** Replaces the old content by the new one. */
  finish(): void;
  /** The parts of the finished content. It ends early where the file does, or where it cannot be read. */
  parts(): Iterable<Uint8Array>;
  /** @internal Like `parts`, and quicker, because each part may be overwritten by the next one. */
  transientParts?(): Iterable<Uint8Array>;
  /** Discards any unfinished content. */
  close(): void;
}

/** An IndexFile in memory, for tests and simulations. */
export class MemoryIndexFile implements IndexFile {
  /** The finished parts. Tests may damage them. */
  content: Uint8Array[] = [];
  #next: Uint8Array[] = [];

  begin(): void {
    this.#next = [];
  }

  append(part: Uint8Array): void {
    // A Buffer's `slice` would not copy it.
    this.#next.push(new Uint8Array(part));
  }

  finish(): void {
    this.content = this.#next;
    this.#next = [];
  }

  parts(): Iterable<Uint8Array> {
    return this.content;
  }

  close(): void {
    this.#next = [];
  }
}
