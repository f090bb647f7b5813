import type { FileSystem } from '@quorate/storage';
import { StoreOwner } from '@quorate/storage/internal/owner';
import { NodeFileSystem } from '@quorate/storage/node';

/** The caller's disk. If that is just the real one, root gives what it creates there to the owner of `dataDir`. */
export function diskOfStore(fileSystem: FileSystem, dataDir: string): FileSystem {
  return fileSystem.constructor === NodeFileSystem ? new NodeFileSystem(StoreOwner.of(dataDir)) : fileSystem;
}
