import { open, readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** The folders of Quorate's and of etcd's Raft log. */
const logFolders = ['log', 'wal'];
const scratchBuffer = new Uint8Array(1024 * 1024);

/**
 * Reads the files under a directory, so that the operating system has them in its page cache. Resolves to their bytes.
 * It leaves out the Raft logs, which no range reads.
 */
export async function fillPageCache(directory: string): Promise<number> {
  let bytes = 0;
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    try {
      if (entry.isFile()) bytes += await readThrough(path);
      else if (entry.isDirectory() && !logFolders.includes(entry.name)) bytes += await fillPageCache(path);
    } catch (error) {
      // A running member may have removed it since the listing.
      if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT')) throw error;
    }
  }
  return bytes;
}

async function readThrough(path: string): Promise<number> {
  await using file = await open(path);
  for (let bytes = 0; ; ) {
    const { bytesRead } = await file.read(scratchBuffer);
    if (bytesRead === 0) return bytes;
    bytes += bytesRead;
  }
}
