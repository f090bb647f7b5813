import { setTimeout as sleep } from 'node:timers/promises';
import { diskErrorCode } from './storage-error.ts';

/** What Windows reports while another program, such as a virus scanner or an indexer, has a file open. */
const inUseCodes: ReadonlySet<string | null> = new Set(['EPERM', 'EACCES', 'EBUSY']);

/** The pauses between attempts: 2.5 seconds in all. */
const retryPausesMs: readonly number[] = [10, 20, 40, 80, 160, 320, 640, 1280];

/** Renames or removes a file, and retries while it is in use. Rejects with the error of the last attempt. */
export async function retryWhileInUse(
  change: () => Promise<void>,
  pause: (ms: number) => Promise<void> = sleep,
): Promise<void> {
  for (const pauseMs of retryPausesMs) {
    try {
      return await change();
    } catch (error) {
      if (!inUseCodes.has(diskErrorCode(error))) throw error;
    }
    await pause(pauseMs);
  }
  await change();
}

/**
 * NTFS can flush a directory. Other file systems, such as network drives, have no such operation: they answer with
 * ERROR_INVALID_FUNCTION, ERROR_INVALID_PARAMETER or ERROR_NOT_SUPPORTED, which have these codes in Node.js.
 */
const noFlushCodes: ReadonlySet<string | null> = new Set(['EISDIR', 'EINVAL', 'ENOTSUP']);

/** Flushes an open directory, if its file system has that operation. */
export async function flushIfSupported(directory: { sync(): Promise<void> }): Promise<void> {
  try {
    await directory.sync();
  } catch (error) {
    if (!noFlushCodes.has(diskErrorCode(error))) throw error;
  }
}
