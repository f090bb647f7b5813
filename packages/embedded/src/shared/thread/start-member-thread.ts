import { existsSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Worker } from 'node:worker_threads';
import { startWorker } from '@quorate/protocol/runtime';
import { ConfigurationError } from '@quorate/server/errors';
import type { ThreadData } from './thread-messages.ts';

/** Node.js would reserve 512 MiB for the thread's code, which `ulimit` counts. A busy member has less than 16 MiB. */
const resourceLimits = { codeRangeSizeMb: 64 };

/** Starts the thread of a member. Throws a `ConfigurationError` if its file is missing. */
export function startMemberThread(data: ThreadData): Worker {
  return startWorker(findScript(), {
    workerData: data,
    transferList: [data.port],
    name: 'quorate',
    resourceLimits,
    // The program's thread prints the warnings, and the permission model may forbid the member's flushes.
    hasOnlyEssentialFlags: true,
  });
}

/** The script lies beside this file, and has its type. A bundler must not follow the path, or it would add a second copy of the server. */
function findScript(): string {
  // A bundle in the format CommonJS has no such URL.
  if ((import.meta.url as string | undefined)?.startsWith('file:') !== true) throw missingScript();
  // Tools that copy only the needed files of a package, as Next.js does for its standalone output, recognize just this form.
  const built = join(dirname(fileURLToPath(import.meta.url)), 'member-thread.js');
  const file = extname(fileURLToPath(import.meta.url)) === '.ts' ? built.replace(/js$/, 'ts') : built;
  if (existsSync(file)) return file;
  throw missingScript();
}

export function missingScript(): ConfigurationError {
  const message =
    "the file of the member's thread is missing, as it is in a bundle: keep the package quorate external, with --external:quorate in esbuild, serverExternalPackages: ['quorate'] in Next.js, or externals in webpack, and ship your project's node_modules/quorate with the bundle";
  return new ConfigurationError([{ source: 'thread', message }]);
}
