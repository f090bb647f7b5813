import path from 'node:path';
import type { Worker } from 'node:worker_threads';
import { startWorker } from '@quorate/protocol/runtime';

/** Node.js would reserve 512 MiB for the code of each thread, which `ulimit` counts. */
const resourceLimits = { codeRangeSizeMb: 16 };

/** Starts a thread. The published package `quorate` inlines the script instead: see release/inlined-files.ts. */
export function startThread(script: 'bcrypt-worker'): Worker {
  // The script has the same type as this file: TypeScript in the repository, JavaScript in a package.
  const file = `./${script}${path.extname(import.meta.filename)}`;
  return startWorker(new URL(file, import.meta.url), { resourceLimits });
}
