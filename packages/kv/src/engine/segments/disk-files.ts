import { closeSync, fdatasync, fstatSync, openSync, readdirSync, readSync, writeSync } from 'node:fs';
import { rename, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { openFile } from '@quorate/protocol/runtime';
import { canSyncDirectories, type FileOwner, freeBytes, openNewFile } from '../engine-directory.ts';
import type { EngineFile, EngineFiles } from './engine-files.ts';

/** A directory on the real disk. */
export class DiskFiles implements EngineFiles {
  readonly directory: string;
  readonly #owner: FileOwner | null;

  constructor(directory: string, owner: FileOwner | null = null) {
    this.directory = directory;
    this.#owner = owner;
  }

  freeBytes(): number {
    return freeBytes(this.directory);
  }

  list(): readonly string[] {
    return readdirSync(this.directory);
  }

  open(name: string, mode: 'read' | 'write' | 'create'): EngineFile {
    const file = join(this.directory, name);
    if (mode === 'create') return new DiskFile(openNewFile(file, 'wx+', 0o600, this.#owner));
    return new DiskFile(openSync(file, mode === 'read' ? 'r' : 'r+'));
  }

  async rename(from: string, to: string): Promise<void> {
    await rename(join(this.directory, from), join(this.directory, to));
  }

  async remove(name: string): Promise<void> {
    await unlink(join(this.directory, name));
  }

  async syncDirectory(): Promise<void> {
    if (!canSyncDirectories) return;
    const handle = await openFile(this.directory, 'r');
    try {
      await handle.sync();
    } finally {
      await handle.close();
    }
  }
}

class DiskFile implements EngineFile {
  readonly descriptor: number;

  constructor(descriptor: number) {
    this.descriptor = descriptor;
  }

  size(): number {
    return fstatSync(this.descriptor).size;
  }

  read(target: Uint8Array, offset: number): number {
    let done = 0;
    while (done < target.length) {
      const count = readSync(this.descriptor, target, done, target.length - done, offset + done);
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  write(source: Uint8Array, offset: number): void {
    for (let done = 0; done < source.length; )
      done += writeSync(this.descriptor, source, done, source.length - done, offset + done);
  }

  async sync(): Promise<void> {
    await promisify(fdatasync)(this.descriptor);
  }

  close(): void {
    closeSync(this.descriptor);
  }
}
