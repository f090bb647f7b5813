import { existsSync, rmSync } from 'node:fs';
import type { Logger } from '@quorate/replica';
import { type FileSystem, writeMark } from '@quorate/storage';

// A marker file in the data directory, which records that the member has asked the cluster to replace it.
//
// The cluster removes the old member and adds its successor in one step. The process may crash right after that step.
// If the restarted process can open the old data, it learns only that the member was removed, and not why. The marker
// file shows that the member itself asked for the removal, so the member may rejoin. Without the file, the member
// assumes that an operator removed it.

function markPath(dataDir: string): string {
  return `${dataDir}/replacement-requested`;
}

/**
 * Writes the marker file. Call it before the member asks the cluster to replace it. The file is durable when the
 * promise resolves. Rejects with a StorageError.
 */
export async function recordReplacementRequest(fileSystem: FileSystem, dataDir: string): Promise<void> {
  if (!hasRequestedReplacement(dataDir)) await writeMark(fileSystem, markPath(dataDir));
}

export function hasRequestedReplacement(dataDir: string): boolean {
  return existsSync(markPath(dataDir));
}

/**
 * Deletes the marker file. Call this once the member that owns the directory is known to belong to the cluster. A
 * leftover file would be harmful if an operator later removed the member. The member would assume that it had requested
 * the removal itself, and would rejoin.
 */
export function forgetReplacementRequest(dataDir: string, logger: Logger): void {
  if (!hasRequestedReplacement(dataDir)) return;
  const path = markPath(dataDir);
  try {
    rmSync(path, { force: true });
  } catch (error) {
    logger.warn(
      { err: error },
      `could not delete ${path}: delete it, or this member joins again after it is removed`,
    );
  }
}
