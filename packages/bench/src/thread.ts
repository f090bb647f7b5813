import { extname } from 'node:path';
import type { Worker } from 'node:worker_threads';
import { startWorker } from '@quorate/protocol/runtime';

/**
 * Starts a thread with a script of this package, named without its extension. The script has the type of this file:
 * TypeScript in a checkout, where packages are imported from their sources, and JavaScript in an installed package. The
 * package `quorate` contains the scripts instead: see release/inlined-files.ts.
 */
export function startThread(script: `./${string}`, workerData: unknown): Worker {
  const extension = extname(import.meta.filename);
  return startWorker(new URL(`${script}${extension}`, import.meta.url), { workerData });
}
