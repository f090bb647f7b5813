import { statfs } from 'node:fs/promises';
import { performance } from 'node:perf_hooks';
import { toSpace } from '@quorate/protocol/runtime';
import type { diagnostics } from '@quorate/protocol';
import { messageOf } from '@quorate/protocol/realms';
import { type FileSystem, StorageError, toStorageError } from '@quorate/storage';

const probeName = 'flush-probe.tmp';
const probeCount = 10;
const probeBytes = 4096;
/** A slow disk gets fewer flushes: none begins after this time, in milliseconds. */
const flushingMaxMs = 500;

/** The report on a disk that has not been measured. */
export function unexaminedDisk(dataDirectory: string, problem: string): diagnostics.Disk {
  return { dataDirectory, freeBytes: 0, totalBytes: 0, flushUs: [], problem };
}

/** Measures the flush times and the free space of a directory's disk. Never rejects. */
export async function probeDisk(fileSystem: FileSystem, directory: string): Promise<diagnostics.Disk> {
  const disk = unexaminedDisk(directory, '');
  try {
    const space = toSpace(await statfs(directory));
    disk.freeBytes = space?.freeBytes ?? 0;
    disk.totalBytes = space?.sizeBytes ?? 0;
    disk.flushUs = await flushSomeTimes(fileSystem, `${directory}/${probeName}`);
  } catch (error) {
    disk.problem = messageOf(error);
  }
  return disk;
}

async function flushSomeTimes(fileSystem: FileSystem, path: string): Promise<number[]> {
  const times: number[] = [];
  try {
    // Remove the file of an interrupted probe.
    await fileSystem.remove(path).catch(() => undefined);
    const file = await fileSystem.open(path, 'create');
    try {
      const untilMs = performance.now() + flushingMaxMs;
      for (let count = 0; count === 0 || (count < probeCount && performance.now() < untilMs); count += 1) {
        const startedMs = performance.now();
        await file.write(new Uint8Array(probeBytes).fill(count), count * probeBytes);
        await file.sync();
        times.push(Math.round((performance.now() - startedMs) * 1000));
      }
    } finally {
      await file.close();
      await fileSystem.remove(path);
    }
    return times;
  } catch (error) {
    throw error instanceof StorageError ? error : toStorageError(error, 'probing', path);
  }
}
