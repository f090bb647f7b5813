import path from 'node:path';
import type { Worker } from 'node:worker_threads';
import { startWorker } from '@quorate/protocol/runtime';

/** The scripts of threads in this package. */
export type Script =
  | 'engine/segments/segment-read-worker'
  | 'engine/sqlite-checkpoint-worker'
  | 'engine/sqlite-read-worker'
  | 'snapshot/record-worker';

/** Node.js would reserve 512 MiB for the code of each thread, which `ulimit` counts. These scripts have little code. */
const resourceLimits = { codeRangeSizeMb: 16 };

/** Starts a thread. The bundled package `quorate` has the scripts inlined instead: see release/inlined-files.ts. */
export function startThread(script: Script, workerData: unknown): Worker {
  // The script has the same type as this file: TypeScript in the repository, JavaScript in a package.
  const file = `../${script}${path.extname(import.meta.filename)}`;
  return startWorker(new URL(file, import.meta.url), { workerData, resourceLimits });
}
