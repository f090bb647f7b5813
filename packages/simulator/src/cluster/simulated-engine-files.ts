import type { EngineFile, EngineFiles } from '@quorate/kv/segments';
import type { MemoryFileSystem } from '@quorate/storage/testing';

/** The directory of the engine `segments` on a simulated disk, with all faults of that disk. */
export function simulatedEngineFiles(fileSystem: MemoryFileSystem, directory: string): EngineFiles {
  const pathOf = (name: string): string => `${directory}/${name}`;
  return {
    directory,
    // This disk fills without warning.
    freeBytes: () => Infinity,
    list: () => fileSystem.listNow(directory),
    open: (name, mode): EngineFile => fileSystem.openNow(pathOf(name), mode),
    rename: async (from, to) => fileSystem.rename(pathOf(from), pathOf(to)),
    remove: async (name) => fileSystem.remove(pathOf(name)),
    syncDirectory: async () => fileSystem.syncDirectory(directory),
  };
}
