import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { UsageError } from '../options.ts';
import type { Run, Workspace } from './deployment.ts';
import { buildLoad } from './go-programs.ts';
import type { Settings } from './settings.ts';

/** Like `withBareRun`, with the program that makes the load through etcd's client. */
export async function withRun(settings: Settings, work: (run: Run) => Promise<void>): Promise<void> {
  const program = await buildLoad();
  await withBareRun(settings, (run) => work({ ...run, program }));
}

/** Gives `work` a run, which SIGINT and SIGTERM abort. Removes its directory afterwards. */
export async function withBareRun(settings: Settings, work: (run: Run) => Promise<void>): Promise<void> {
  await withWorkspace((workspace) => work({ settings, ...workspace }));
}

/** Gives `work` a temporary directory, and a signal that SIGINT and SIGTERM abort. */
export async function withWorkspace(work: (workspace: Workspace) => Promise<void>): Promise<void> {
  const interrupt = new AbortController();
  const stop = (): void => interrupt.abort(new Error('interrupted'));
  process.on('SIGINT', stop);
  process.on('SIGTERM', stop);
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-bench-'));
  try {
    await work({ directory: directory.path, signal: interrupt.signal });
  } catch (error) {
    interrupt.signal.throwIfAborted();
    throw error;
  }
}

/** Prints why an npm script has failed, and sets the exit code: 2 for a mistake on the command line, otherwise 1. */
export function reportFailure(script: string, error: unknown): void {
  const isUsage = error instanceof UsageError;
  console.error(error instanceof Error ? `${script}: ${error.message}` : error);
  if (isUsage) console.error(`Try npm run ${script} -- --help`);
  process.exitCode = isUsage ? 2 : 1;
}
