/**
 * The directory of an engine, with the same durability rules and error codes as the Raft log's `FileSystem`. Reads and
 * writes go to the page cache, and are synchronous because the methods of `Engine` are.
 */
export interface EngineFiles {
  /** The path, for error messages. */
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
  /** The file descriptor, with which another thread can read the file. A simulated file has none. */
  readonly descriptor?: number;
  size(): number;
  /** Fills `target`. Returns the number of bytes read, which is smaller only at the end of the file. */
  read(target: Uint8Array, offset: number): number;
  /** Writes all of `source`. If it throws, a part may have been written. */
  write(source: Uint8Array, offset: number): void;
  sync(): Promise<void>;
  close(): void;
}
