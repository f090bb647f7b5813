import { chaos, type Mutation } from './mutation.ts';

/** Flushes of real files, which only a power loss misses. */
export const powerMutations: readonly Mutation[] = [
  {
    name: 'log-file-not-flushed',
    fault: 'the files of the log are written to the page cache, and never flushed',
    edits: [
      {
        file: 'packages/storage/src/node-file-system.ts',
        find: "return bypassCache(await this.open(path, 'create'), path);",
        replace: 'return new NodeFile(await openDescriptor(path, openFlags.create & ~durably));',
      },
    ],
    detectors: [chaos('power-loss')],
  },
  {
    name: 'sqlite-file-not-flushed',
    fault: 'the log is cut although SQLite has not flushed the entries that it loses',
    edits: [
      {
        file: 'packages/kv/src/engine/sqlite-engine.ts',
        find: 'await syncFile(`${this.#file}-wal`).finally(this.#defragmenter.hold());',
        replace: '',
      },
    ],
    detectors: [chaos('power-loss')],
  },
  {
    name: 'real-directory-not-flushed',
    fault: 'a directory is not flushed after a file got its name',
    edits: [
      {
        file: 'packages/storage/src/node-file-system.ts',
        find: 'await (isWindows ? flushIfSupported(directory) : directory.sync());',
        replace: '',
      },
    ],
    // On ext4, the flushes of another engine would make the names durable, too. Few losses show it even so.
    detectors: [
      { kind: 'chaos', faults: ['power-loss'], arguments: ['--engine=memory', '--members=1', '--losses=70'] },
    ],
  },
];
