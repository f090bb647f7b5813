import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf } from '@quorate/protocol/realms';

/** Tells a data directory from a copy, and from a new one at the same path. A directory is the same while its `lock` is the same file. */
export type DirectoryIdentity = {
  /** The device and the number of the file. */
  readonly file: string;
  /** When the file was created. Linux gives the number of a deleted file to the next new one. */
  readonly birthNs: bigint;
  /** Whether the system is known to report real times of birth. */
  readonly knowsBirth: boolean;
};

/** Null if there is no file `lock`, or if this user may not see it. It opens no file, which would release this process's lock. */
export async function identifyDirectory(dataDir: string): Promise<DirectoryIdentity | null> {
  try {
    const lock = await stat(join(dataDir, 'lock'), { bigint: true });
    // Without `statx`, Node.js reports the time of the last change as the time of birth. A directory with files has changed since
    // its birth, so it shows whether that is the case. Other systems move the time of birth, and do not reuse numbers.
    const folder = process.platform === 'linux' ? await stat(dataDir, { bigint: true }) : null;
    const knowsBirth = folder !== null && folder.birthtimeNs !== folder.ctimeNs;
    return { file: `${lock.dev}:${lock.ino}`, birthNs: lock.birthtimeNs, knowsBirth };
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'EACCES'].includes(String(codeOf(error)))) return null;
    throw error;
  }
}

export async function isSameDirectory(dataDir: string, known: DirectoryIdentity | null): Promise<boolean> {
  const found = await identifyDirectory(dataDir);
  if (found === null || found.file !== known?.file) return false;
  return found.birthNs === known.birthNs || !(found.knowsBirth || known.knowsBirth);
}
