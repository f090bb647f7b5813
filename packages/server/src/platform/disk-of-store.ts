import type { FileSystem } from '@quorate/storage';
import { StoreOwner } from '@quorate/storage/owner';
import { NodeFileSystem } from '@quorate/storage/node';

/**
 * Returns the caller's file system. If it is a plain `NodeFileSystem`, returns one through which root gives the files
 * that it creates to the owner of `dataDir`.
 */
export function diskOfStore(fileSystem: FileSystem, dataDir: string): FileSystem {
  return fileSystem.constructor === NodeFileSystem ? new NodeFileSystem(StoreOwner.of(dataDir)) : fileSystem;
}
