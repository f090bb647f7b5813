import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The process id of the host, which may have been killed since. Null between two hosts. */
export function readHostId(dataDir: string): number | null {
  try {
    return Number(readFileSync(join(dataDir, 'lock.pid'), 'utf8')) || null;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}
