/**
 * The directory of an engine, with the rules of durability and the error codes of the log's `FileSystem`. Reads and writes are
 * synchronous and go to the page cache, because those of an `Engine` are.
 */
export interface EngineFiles {
  /** For messages. */
  readonly directory: string;
  freeBytes(): number;
  list(): readonly string[];
  /** With `create` the file must not exist, and otherwise it must. */
  open(name: string, mode: 'read' | 'write' | 'create'): EngineFile;
  /** Replaces `to` atomically. Neither may be open. */
  rename(from: string, to: string): Promise<void>;
  remove(name: string): Promise<void>;
  syncDirectory(): Promise<void>;
}

export interface EngineFile {
  /** By which another thread can read the file. A simulated one has none. */
  readonly descriptor?: number;
  size(): number;
  /** Fills `target`. Returns the number of bytes, which is less only at the end. */
  read(target: Uint8Array, offset: number): number;
  /** Writes all of `source`, or throws after any part of it. */
  write(source: Uint8Array, offset: number): void;
  sync(): Promise<void>;
  close(): void;
}
