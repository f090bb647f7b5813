import type { Clock } from '@quorate/replica';
import type { File, FileSystem } from '@quorate/storage';

/** Receives measurements of writes. */
export type WriteMeter = {
  /** The duration of a write together with its flush. On Linux the write itself waits for the disk. */
  flushed(durationMs: number): void;
  written(bytes: number): void;
};

/** Measures the writes to files whose parent directory is named `directoryName`. */
export function measuredFileSystem(
  inner: FileSystem,
  clock: Clock,
  meter: WriteMeter,
  directoryName: string,
): FileSystem {
  return {
    open: async (path, mode) => {
      const file = await inner.open(path, mode);
      return path.split('/').at(-2) === directoryName ? measuredFile(file, clock, meter) : file;
    },
    list: async (directory) => inner.list(directory),
    makeDirectory: async (path) => inner.makeDirectory(path),
    rename: async (from, to) => inner.rename(from, to),
    remove: async (path) => inner.remove(path),
    syncDirectory: async (path) => inner.syncDirectory(path),
    lock: async (path) => inner.lock(path),
  };
}

function measuredFile(inner: File, clock: Clock, meter: WriteMeter): File {
  /** The start of the first write since the last flush. */
  let sinceMs: number | null = null;
  return {
    size: async () => inner.size(),
    read: async (target, position) => inner.read(target, position),
    write: async (source, position) => {
      sinceMs ??= clock.monotonicMs();
      await inner.write(source, position);
      meter.written(source.length);
    },
    sync: async () => {
      const startMs = sinceMs ?? clock.monotonicMs();
      sinceMs = null;
      await inner.sync();
      meter.flushed(clock.monotonicMs() - startMs);
    },
    close: async () => inner.close(),
  };
}
