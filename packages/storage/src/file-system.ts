/** The size of the blocks in a file of the mode `create-blocks`. */
export const blockBytes = 4096;

/**
 * - `read`: the file must exist.
 * - `write`: the file must exist; reads and writes.
 * - `create`: the file must not exist (`EEXIST`); reads and writes.
 * - `create-blocks`: like `create`, with rules that allow cheaper writes. Writes do not overlap in time. Each begins
 *   at a multiple of `blockBytes` or where the last one has ended, and may fill the rest of its last block with zeros.
 */
export type OpenMode = 'read' | 'write' | 'create' | 'create-blocks';

/**
 * The disk. It is an interface so that tests can simulate a disk and its faults.
 *
 * A promise that is rejected has an Error whose `code` is the POSIX name of the failure (`ENOSPC`, `EIO`, `EACCES`,
 * `ENOENT`, `EEXIST`, ...), as Node's own errors do. Names are appended to a path with `/`, which Windows accepts too.
 *
 * The bytes of a file are durable after `File.sync`. Names that were created, renamed or removed are durable after
 * `syncDirectory` of their directory. Before that a power loss may keep, drop or tear each change, in any order. The
 * end of a process loses nothing that was written.
 */
export interface FileSystem {
  open(path: string, mode: OpenMode): Promise<File>;
  /** The names in a directory, in no particular order. Rejects with `ENOENT` if there is no such directory. */
  list(directory: string): Promise<readonly string[]>;
  /** Creates a directory in an existing parent. Returns false if it exists already. */
  makeDirectory(path: string): Promise<boolean>;
  /**
   * Renames a file, and atomically replaces any file at `to`. `to` must not be open: Windows refuses that with `EPERM`.
   */
  rename(from: string, to: string): Promise<void>;
  /** Removes a file's name. Files that are open stay readable. */
  remove(path: string): Promise<void>;
  /** Makes creations, renames and removals of names in this directory durable. */
  syncDirectory(path: string): Promise<void>;
  /**
   * Takes an exclusive lock on the file at `path`, and creates the file if necessary. If any process holds the lock,
   * including this one, the call resolves to `held` without waiting for a release. A lock ends with its process. Of
   * several simultaneous calls exactly one succeeds.
   */
  lock(path: string): Promise<LockResult>;
}

export type LockResult =
  | { readonly kind: 'acquired'; readonly lock: FileLock }
  /** `by` names the owner, if it is known, and completes the sentence "in use by ...". */
  | { readonly kind: 'held'; readonly by: string };

export interface FileLock {
  /**
   * Takes the lock again if the system has dropped it. The call does not release the lock in between, unless an error
   * occurs. Returns false if another process holds the lock or is trying to take it. Absent if the lock cannot be
   * dropped.
   */
  renew?(): boolean;
  release(): Promise<void>;
}

/** An open file. Calls may overlap, except that `close` must be the last. */
export interface File {
  /** The size in bytes. */
  size(): Promise<number>;
  /** Fills `target` from `position` on. Resolves to the number of bytes, which is less only at the end. */
  read(target: Uint8Array, position: number): Promise<number>;
  /**
   * Writes all of `source`, which must not change meanwhile, or rejects. A write beyond the end extends the file. All
   * or part of it may be durable before the next sync, but do not rely on that.
   */
  write(source: Uint8Array, position: number): Promise<void>;
  /** Makes all completed writes durable, as `fdatasync` does. After a rejection it is unknown which of them are. */
  sync(): Promise<void>;
  close(): Promise<void>;
}
