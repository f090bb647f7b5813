import assert from 'node:assert/strict';
import type { File, FileLock, FileSystem, LockResult, OpenMode } from '../file-system.ts';
import { MemoryDirectory } from './memory-directory.ts';
import { type DiskFault, type DiskOperation, diskError, type MemoryDisk } from './memory-disk.ts';
import { MemoryInode } from './memory-inode.ts';

type Latency = (operation: DiskOperation) => Promise<void>;

/** The `MemoryDisk` for one process, until the process ends. */
export class MemoryFileSystem implements FileSystem {
  readonly #disk: MemoryDisk;
  readonly #latency: Latency | null;
  #isAlive = true;
  /** The inode of each open file. */
  readonly #open: MemoryInode[] = [];

  /** Each operation waits for `latency` before it takes effect. Default: the latency of the disk. */
  constructor(disk: MemoryDisk, latency: Latency | null = null) {
    this.#disk = disk;
    this.#latency = latency;
    disk.addUser(this);
  }

  /** The number of open files. If a test ends with some, there is a leak. The end of a process closes all its files. */
  get openFiles(): number {
    return this.#isAlive ? this.#open.length : 0;
  }

  /** Whether the process still runs. */
  get isAlive(): boolean {
    return this.#isAlive;
  }

  /** Ends the process: its operations have no effect any more. */
  die(): void {
    this.#isAlive = false;
  }

  open(path: string, mode: OpenMode): Promise<File> {
    if (mode === 'create-blocks') return this.open(path, 'create');
    return this.perform(mode === 'create' ? 'create' : 'open', path, () => {
      const { directory, name } = this.#disk.locate(path);
      const found = directory.get(name);
      if (found instanceof MemoryDirectory) throw diskError('EISDIR', path);
      if (mode === 'create') {
        if (found !== null) throw diskError('EEXIST', path);
        return this.#file(this.#create(path), path, true);
      }
      if (found === null) throw diskError('ENOENT', path);
      return this.#file(found, path, mode === 'write');
    });
  }

  list(directory: string): Promise<readonly string[]> {
    return this.perform('list', directory, () =>
      this.#disk.random.shuffled(this.#directory(directory).names),
    );
  }

  makeDirectory(path: string): Promise<boolean> {
    return this.perform('make-directory', path, () => {
      const found = this.#disk.find(path);
      if (found instanceof MemoryDirectory) return false;
      if (found !== null) throw diskError('EEXIST', path);
      const { directory, name } = this.#disk.locate(path);
      directory.change({ kind: 'create', name, node: new MemoryDirectory() });
      return true;
    });
  }

  rename(from: string, to: string): Promise<void> {
    return this.perform('rename', from, () => {
      const source = this.#disk.locate(from);
      const target = this.#disk.locate(to);
      const node = source.directory.get(source.name);
      if (node === null) throw diskError('ENOENT', from);
      if (source.directory !== target.directory) throw diskError('EXDEV', from);
      // Windows refuses to replace an open file. Enforcing that here lets every simulation check that the code
      // complies.
      const replaced = target.directory.get(target.name);
      if (this.#open.some((inode) => inode === replaced)) throw diskError('EPERM', to);
      source.directory.change({ kind: 'rename', from: source.name, to: target.name, node });
    });
  }

  remove(path: string): Promise<void> {
    return this.perform('remove', path, () => {
      const { directory, name } = this.#disk.locate(path);
      const node = directory.get(name);
      if (node === null) throw diskError('ENOENT', path);
      if (node instanceof MemoryDirectory) throw diskError('EISDIR', path);
      directory.change({ kind: 'remove', name });
    });
  }

  async syncDirectory(path: string): Promise<void> {
    const through = this.#isAlive ? this.#directory(path).lastChange : 0;
    return this.perform('sync-directory', path, () => this.#directory(path).sync(through));
  }

  lock(path: string): Promise<LockResult> {
    return this.perform('lock', path, () => {
      if (this.#disk.locks.has(path)) return { kind: 'held', by: 'another process' };
      if (this.#disk.find(path) === null) this.#create(path);
      this.#disk.locks.set(path, this);
      return { kind: 'acquired', lock: new MemoryLock(this.#disk, path, this) };
    });
  }

  /**
   * Runs an operation: after its latency it has its `effect`, or fails. A failed operation may have a `partialEffect`.
   */
  async perform<Result>(
    kind: DiskOperation['kind'],
    path: string,
    effect: (fault: DiskFault | null) => Result,
    partialEffect: () => void = () => undefined,
  ): Promise<Result> {
    const operation = this.#disk.nextOperation(kind, path);
    await (this.#latency ?? this.#disk.latency)?.(operation);
    return this.#take(operation, effect, partialEffect);
  }

  /** Like `list`, without latency. */
  listNow(path: string): readonly string[] {
    return this.#directory(path).names;
  }

  /** Opens a file whose reads and writes take no time, as in the page cache. Faults apply as to any file. */
  openNow(path: string, mode: OpenMode) {
    const disk = this.#disk;
    const now = <Result>(
      kind: DiskOperation['kind'],
      effect: (fault: DiskFault | null) => Result,
      partly = (): unknown => null,
    ): Result => this.#take(disk.nextOperation(kind, path), effect, partly);
    const inode = now(mode === 'create' ? 'create' : 'open', () => {
      const found = disk.find(path);
      if (mode === 'create' && found === null) return this.#create(path);
      if (mode !== 'create' && found instanceof MemoryInode) return found;
      throw diskError(found === null ? 'ENOENT' : 'EEXIST', path);
    });
    const file = this.#file(inode, path, mode !== 'read');
    return {
      size: (): number => inode.size,
      read: (target: Uint8Array, position: number): number =>
        now('read', (fault) => {
          const count = inode.read(target, position);
          if (fault?.kind === 'misread') fault.misread(inode, target.subarray(0, count), position);
          return count;
        }),
      write: (source: Uint8Array, position: number): void =>
        now(
          'write',
          () => {
            if (!disk.write({ inode, source, position })) throw diskError('ENOSPC', path);
          },
          () =>
            disk.write({
              inode,
              position,
              source: source.subarray(0, disk.random.integer(source.length + 1)),
            }),
        ),
      sync: async (): Promise<void> => file.sync(),
      close: (): void => void file.close(),
    };
  }

  #take<Result>(
    operation: DiskOperation,
    effect: (fault: DiskFault | null) => Result,
    partialEffect: () => unknown,
  ): Result {
    const { path } = operation;
    if (!this.#isAlive) throw diskError('EIO', path);
    const fault = this.#disk.fault?.(operation) ?? null;
    switch (fault?.kind) {
      case undefined:
      case 'misread':
        return effect(fault);
      case 'fail':
        partialEffect();
        throw diskError(fault.code, path);
      case 'process-death':
      case 'power-loss':
        try {
          effect(null);
        } finally {
          if (fault.kind === 'power-loss') this.#disk.losePower();
          else this.#disk.killProcesses();
        }
        throw diskError('EIO', path);
      default:
        return fault satisfies never;
    }
  }

  #directory(path: string): MemoryDirectory {
    const found = this.#disk.find(path);
    if (found === null) throw diskError('ENOENT', path);
    if (!(found instanceof MemoryDirectory)) throw diskError('ENOTDIR', path);
    return found;
  }

  #create(path: string): MemoryInode {
    const node = this.#disk.createInode(path);
    const { directory, name } = this.#disk.locate(path);
    directory.change({ kind: 'create', name, node });
    return node;
  }

  #file(inode: MemoryInode, path: string, isWritable: boolean): File {
    this.#open.push(inode);
    return new MemoryFile({
      disk: this.#disk,
      fileSystem: this,
      inode,
      path,
      isWritable,
      closed: () => {
        this.#open.splice(this.#open.indexOf(inode), 1);
      },
    });
  }
}

type MemoryFileParts = {
  readonly disk: MemoryDisk;
  readonly fileSystem: MemoryFileSystem;
  readonly inode: MemoryInode;
  readonly path: string;
  readonly isWritable: boolean;
  readonly closed: () => void;
};

class MemoryFile implements File {
  readonly #parts: MemoryFileParts;
  #isOpen = true;

  constructor(parts: MemoryFileParts) {
    this.#parts = parts;
  }

  async size(): Promise<number> {
    assert(this.#isOpen, 'the file is closed');
    return this.#parts.inode.size;
  }

  read(target: Uint8Array, position: number): Promise<number> {
    const { fileSystem, inode, path } = this.#parts;
    assert(this.#isOpen, 'the file is closed');
    return fileSystem.perform('read', path, (fault) => {
      const count = inode.read(target, position);
      if (fault?.kind === 'misread') fault.misread(inode, target.subarray(0, count), position);
      return count;
    });
  }

  write(source: Uint8Array, position: number): Promise<void> {
    const { disk, fileSystem, inode, path, isWritable } = this.#parts;
    assert(this.#isOpen, 'the file is closed');
    const write = { inode, source, position };
    const end = fileSystem.isAlive && isWritable ? disk.beginWrite(write) : () => undefined;
    return fileSystem.perform(
      'write',
      path,
      () => {
        end();
        if (!isWritable) throw diskError('EBADF', path);
        if (!disk.write(write)) throw diskError('ENOSPC', path);
      },
      () => {
        end();
        disk.write({ ...write, source: source.subarray(0, disk.random.integer(source.length + 1)) });
      },
    );
  }

  sync(): Promise<void> {
    const { disk, fileSystem, inode, path } = this.#parts;
    assert(this.#isOpen, 'the file is closed');
    const through = inode.lastWrite;
    return fileSystem.perform(
      'sync',
      path,
      () => inode.sync(through),
      () => inode.failSync(through, disk.random),
    );
  }

  async close(): Promise<void> {
    assert(this.#isOpen, 'the file is closed twice');
    this.#isOpen = false;
    this.#parts.closed();
  }
}

class MemoryLock implements FileLock {
  readonly #disk: MemoryDisk;
  readonly #path: string;
  readonly #owner: MemoryFileSystem;

  constructor(disk: MemoryDisk, path: string, owner: MemoryFileSystem) {
    this.#disk = disk;
    this.#path = path;
    this.#owner = owner;
  }

  async release(): Promise<void> {
    // The lock of an ended process is free, and another process may have taken it.
    if (this.#disk.locks.get(this.#path) === this.#owner) this.#disk.locks.delete(this.#path);
  }
}
