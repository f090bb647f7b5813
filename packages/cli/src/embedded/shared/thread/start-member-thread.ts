import { existsSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Worker, type WorkerOptions } from 'node:worker_threads';
import { codeOf } from '@quorate/protocol/internal/realms';
import { ConfigurationError } from '@quorate/server/internal';
import type { ThreadData } from './thread-messages.ts';

/** The flags of Node.js that decide how the member's code is found, and how it connects. */
const memberFlag =
  /^(?:--conditions=|--dns-result-order=|--tls-(?:min|max)-|--preserve-symlinks$|--experimental-(?:sqlite|strip-types)$|--use-system-ca$)/;

/** Starts the thread of a member. Throws a `ConfigurationError` if its file is missing. */
export function startMemberThread(data: ThreadData): Worker {
  const file = findScript();
  // The program's preloads are not for the member. One that opens a port or this store would do so again in the thread. Only the
  // loader of Yarn's Plug'n'Play must stay, because it finds the files.
  const { NODE_OPTIONS: nodeOptions = '', ...others } = process.env;
  const env = 'pnp' in process.versions ? { ...process.env } : others;
  const execArgv = memberFlags([...nodeOptions.split(/\s+/), ...process.execArgv]);
  const options = { workerData: data, transferList: [data.port], name: 'quorate', env };
  try {
    return startWorker(file, { ...options, execArgv });
  } catch (error) {
    // In older releases of Node.js, this flag belongs to the whole process.
    if (codeOf(error) !== 'ERR_WORKER_INVALID_EXEC_ARGV') throw error;
    return startWorker(file, { ...options, execArgv: execArgv.filter((flag) => flag !== '--use-system-ca') });
  }
}

/** At `new Worker(file)`, Turbopack would bundle every file of the package, and fail the build of a program that has no thread too. */
function startWorker(file: string, options: WorkerOptions): Worker {
  return Reflect.construct(Worker, [file, options]);
}

export function memberFlags(words: readonly string[]): string[] {
  const joined = words.map((word, at) => {
    const name = word === '-C' ? '--conditions' : word;
    return name === '--conditions' || name === '--dns-result-order' ? `${name}=${words[at + 1]}` : word;
  });
  return joined.filter((word) => memberFlag.test(word));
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
    "the file of the member's thread is missing, as it is in a bundle: keep the package quorate external, with --external:quorate in esbuild, serverExternalPackages: ['quorate'] in Next.js, or externals in webpack, and install it beside the bundle";
  return new ConfigurationError([{ source: 'thread', message }]);
}
