import { existsSync, rmSync } from 'node:fs';
import type { Logger } from '@quorate/replica';
import type { FileSystem } from '@quorate/storage';
import { writeMark } from '@quorate/storage/internal';

// The cluster removes a member in the same step in which it admits the successor. If the process crashes right then, and the next
// start can open the old data, that start learns only that the member was removed. This mark tells it that the member has asked
// for the removal, and not an operator.

function markPath(dataDir: string): string {
  return `${dataDir}/replacement-requested`;
}

/** Call it before the member asks the cluster. The mark is durable when the promise resolves. Rejects with a StorageError. */
export async function recordReplacementRequest(fileSystem: FileSystem, dataDir: string): Promise<void> {
  if (!hasRequestedReplacement(dataDir)) await writeMark(fileSystem, markPath(dataDir));
}

export function hasRequestedReplacement(dataDir: string): boolean {
  return existsSync(markPath(dataDir));
}

/** Call it when the directory's owner is known to be a member, so that a later removal by an operator is final. */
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
