import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { CliError, usageError } from './cli-error.ts';
import type { Context } from './context.ts';

type ChildOptions = {
  readonly variables: Context['environment'];
  /** Sends SIGTERM when aborted. */
  readonly signal: AbortSignal;
  /** Default: the standard input of this process. */
  readonly input?: Uint8Array;
};

/** Runs a user's command to its end. If it fails, rejects with an error that passes on its exit code. */
export async function runChild(
  [command = '', ...args]: readonly string[],
  { variables, signal, input }: ChildOptions,
  context: Context,
): Promise<void> {
  if (command === '') throw usageError('the command to run is empty');
  const child = spawn(command, args, {
    cwd: context.directory,
    env: { ...context.environment, ...variables },
    stdio: [input === undefined ? 'inherit' : 'pipe', 'pipe', 'pipe'],
  });
  // A command need not read its input. Its exit code tells whether it has failed.
  child.stdin?.on('error', () => undefined).end(input);
  child.stdout?.pipe(context.stdout, { end: false });
  child.stderr?.pipe(context.stderr, { end: false });
  const stop = (): void => void child.kill('SIGTERM');
  signal.addEventListener('abort', stop, { once: true });
  if (signal.aborted) stop();
  try {
    const [code] = (await once(child, 'close')) as [number | null];
    if (code !== 0) throw new CliError('', { exitCode: code ?? 1, isReported: true });
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) {
      throw usageError(`cannot run ${JSON.stringify(command)}: ${error.message}`);
    }
    throw error;
  } finally {
    signal.removeEventListener('abort', stop);
  }
}
