import type { RandomStream } from '@quorate/raft/testing';
import { MemoryDirectory, type MemoryNode, type PowerLoss } from './memory-directory.ts';
import { MemoryInode } from './memory-inode.ts';

/** An operation of a process on the disk. */
export type DiskOperation = {
  readonly kind:
    | 'open'
    | 'create'
    | 'list'
    | 'make-directory'
    | 'rename'
    | 'remove'
    | 'sync-directory'
    | 'lock'
    | 'read'
    | 'write'
    | 'sync';
  readonly path: string;
  /** The number of the operation on this disk, from 1. */
  readonly number: number;
};

/** Replaces the bytes that a read has returned in `target`. */
export type Misreading = (inode: MemoryInode, target: Uint8Array, position: number) => void;

/** The failure of an operation. */
export type DiskFault =
  /**
   * The operation fails with this POSIX code. A failed write may have written a part. After a failed sync, some writes
   * never reach the disk, and the next sync succeeds without them.
   */
  | { readonly kind: 'fail'; readonly code: string }
  /** All processes end, or the host loses power, after the operation and before its result. */
  | { readonly kind: 'process-death' }
  | { readonly kind: 'power-loss' }
  /** A read returns wrong bytes. */
  | { readonly kind: 'misread'; readonly misread: Misreading };

/** A process that uses the disk. */
export type DiskUser = { die(): void };

export type MemoryDiskOptions = {
  /** Determines what survives a power loss, and how much of an interrupted write is done. */
  readonly random: RandomStream;
  /** The total size of all files. Writes beyond it fail with `ENOSPC`. Default: no limit. */
  readonly capacityBytes?: number;
  /** The disk writes a sector completely or not at all. Default 512. */
  readonly sectorBytes?: number;
};

type Write = { readonly inode: MemoryInode; readonly source: Uint8Array; readonly position: number };

/**
 * A simulated disk with its page cache. Each process uses it through its own `MemoryFileSystem`, which has no effect
 * after `killProcesses` or `losePower`.
 *
 * A process that ends leaves the page cache unchanged, but each of its running writes may be done completely, partly or
 * not at all. A power loss removes a part of the data that was not synced. The same calls always have the same results.
 */
export class MemoryDisk {
  readonly random: RandomStream;
  readonly locks = new Map<string, DiskUser>();
  /** Each operation awaits this function before it takes effect. */
  latency: ((operation: DiskOperation) => Promise<void>) | null = null;
  /** Called once for each operation, when it takes effect. */
  fault: ((operation: DiskOperation) => DiskFault | null) | null = null;
  capacityBytes: number;
  readonly #sectorBytes: number;
  readonly #root = new MemoryDirectory();
  readonly #users = new Set<DiskUser>();
  readonly #runningWrites = new Set<Write>();
  #operations = 0;

  constructor({ random, capacityBytes = Infinity, sectorBytes = 512 }: MemoryDiskOptions) {
    this.random = random;
    this.capacityBytes = capacityBytes;
    this.#sectorBytes = sectorBytes;
  }

  /** The number of operations that have begun. */
  get operations(): number {
    return this.#operations;
  }

  /** Ends all processes. */
  killProcesses(): void {
    for (const user of this.#users) user.die();
    this.#users.clear();
    this.locks.clear();
    for (const write of this.#runningWrites) {
      const portion = this.random.pick([0, 1, this.random.fraction()]);
      const source = write.source.subarray(0, Math.floor(write.source.length * portion));
      if (source.length > 0) this.write({ ...write, source });
    }
    this.#runningWrites.clear();
  }

  /** Ends all processes, and loses a random part of the data that was not synced. */
  losePower(): PowerLoss {
    this.killProcesses();
    return this.#root.losePower(this.random.pick([0, 0.5, 0.9, 1]), this.random);
  }

  /** Every file with its path. */
  files(): Iterable<{ readonly path: string; readonly inode: MemoryInode }> {
    return this.#root.files('');
  }

  // The following methods change the disk directly, without faults.

  /** Returns a copy of a file's bytes. */
  peek(path: string): Uint8Array {
    const bytes = new Uint8Array(this.#inode(path).size);
    this.#inode(path).read(bytes, 0);
    return bytes;
  }

  /** Changes a file's bytes durably. */
  poke(path: string, position: number, bytes: Uint8Array): void {
    this.#inode(path).overwrite(position, bytes);
  }

  /** Shortens a file durably. */
  truncate(path: string, size: number): void {
    this.#inode(path).truncate(size);
  }

  /** Removes a file durably. */
  delete(path: string): void {
    this.#inode(path);
    const { directory, name } = this.locate(path);
    directory.change({ kind: 'remove', name });
    directory.sync(directory.lastChange);
  }

  // The following methods are for file systems.

  addUser(user: DiskUser): void {
    this.#users.add(user);
  }

  nextOperation(kind: DiskOperation['kind'], path: string): DiskOperation {
    this.#operations += 1;
    return { kind, path, number: this.#operations };
  }

  createInode(path: string): MemoryInode {
    if (this.freeBytes() <= 0) throw diskError('ENOSPC', path);
    return new MemoryInode(this.#sectorBytes);
  }

  /** Remembers a write until the returned function is called. If the process ends before, a part of it may be done. */
  beginWrite(write: Write): () => void {
    this.#runningWrites.add(write);
    return () => this.#runningWrites.delete(write);
  }

  /** Writes as much as fits on the disk. Returns false if that is not all. */
  write({ inode, source, position }: Write): boolean {
    const growth = Math.max(0, position + source.length - inode.size);
    const excess = growth === 0 ? 0 : Math.min(growth, Math.max(0, growth - this.freeBytes()));
    inode.write(excess === 0 ? source : source.subarray(0, source.length - excess), position);
    return excess === 0;
  }

  /** Finds the directory of the last name in a path. Throws `ENOENT` or `ENOTDIR`. */
  locate(path: string): { directory: MemoryDirectory; name: string } {
    const names = splitPath(path);
    const name = names.pop() ?? '.';
    let directory = this.#root;
    for (const part of names) {
      const next = directory.get(part);
      if (next === null) throw diskError('ENOENT', path);
      if (!(next instanceof MemoryDirectory)) throw diskError('ENOTDIR', path);
      directory = next;
    }
    return { directory, name };
  }

  find(path: string): MemoryNode | null {
    if (splitPath(path).length === 0) return this.#root;
    const { directory, name } = this.locate(path);
    return directory.get(name);
  }

  freeBytes(): number {
    let freeBytes = this.capacityBytes;
    if (freeBytes === Infinity) return freeBytes;
    for (const { inode } of this.files()) freeBytes -= inode.size;
    return freeBytes;
  }

  #inode(path: string): MemoryInode {
    const node = this.find(path);
    if (node instanceof MemoryInode) return node;
    throw diskError(node === null ? 'ENOENT' : 'EISDIR', path);
  }
}

/** Creates an error with the `code` that a `FileSystem` must use. */
export function diskError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: simulated, ${path}`), { code });
}

function splitPath(path: string): string[] {
  return path.split('/').filter((part) => part !== '' && part !== '.');
}
