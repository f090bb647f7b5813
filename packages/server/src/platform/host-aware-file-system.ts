import { dirname } from 'node:path';
import type { LockResult } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import { callHost, lastHolderOf } from './directory-sockets.ts';

/**
 * The real file system, on which a data directory also counts as locked while a host listens on its socket. The
 * kernel's lock alone is not enough: a host loses that lock when it copies its own directory, or when somebody deletes
 * the file `lock`.
 */
export class HostAwareFileSystem extends NodeFileSystem {
  override async lock(path: string): Promise<LockResult> {
    const dataDir = dirname(path);
    if (await hasHost(dataDir)) return { kind: 'held', by: (await lastHolderOf(dataDir)) ?? unknownHolder };
    const result = await super.lock(path);
    if (result.kind === 'held') return result;
    // If this process was paused since the first check, a host may have started and lost its lock in that time.
    let isFree = false;
    try {
      isFree = !(await hasHost(dataDir));
    } finally {
      if (!isFree) await result.lock.release();
    }
    return isFree ? result : { kind: 'held', by: unknownHolder };
  }
}

const unknownHolder = 'another process';

/** Rejects with the system's error if this process has no free file descriptor for the connection. */
async function hasHost(dataDir: string): Promise<boolean> {
  // On Windows a copy of the directory names the original's pipe. A lock is never lost there.
  if (process.platform === 'win32') return false;
  const call = await callHost(dataDir);
  if (call.kind === 'no-descriptors') throw call.error;
  if (call.kind === 'connected') call.socket.destroy();
  return call.kind !== 'nobody';
}
