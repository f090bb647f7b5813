import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

const repository = join(import.meta.dirname, '../../..');
/** A suite builds the command, which then starts faster. A single test file runs the sources. */
export const commandFile: string = process.env['QUORATE_TEST_COMMAND'] ?? join(repository, 'bin/quorate.js');

/** The time limit of a command. Its test then fails. */
const defaultTimeoutMs = 300_000;

export type CommandResult = {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
};

export type CommandOptions = {
  readonly stdin?: string | Uint8Array;
  readonly environment?: Readonly<Record<string, string>>;
  readonly directory?: string;
  /** The time limit of the command. Default: five minutes. */
  readonly timeoutMs?: number;
};

/** Runs `quorate` with these arguments. Resolves when it has ended. */
export function quorate(args: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
  return runCommand(process.execPath, [...quorateArguments, ...args], options);
}

/** The arguments of `node` before those of `quorate`. In a suite, a larger young generation saves a tenth of each start. */
export const quorateArguments: readonly string[] = [
  process.env['QUORATE_TEST_COMMAND'] === undefined
    ? '--conditions=quorate-source'
    : '--min-semi-space-size=16',
  commandFile,
];

export async function runCommand(
  file: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const child = spawn(file, args, {
    stdio: ['pipe', 'pipe', 'pipe'],
    cwd: options.directory ?? repository,
    env: { ...process.env, ...options.environment },
    timeout: options.timeoutMs ?? defaultTimeoutMs,
    killSignal: 'SIGKILL',
  });
  endWithTests(child);
  child.stdin.on('error', () => undefined); // The command may end without reading all of its input.
  child.stdin.end(options.stdin ?? '');
  const [[code], stdout, stderr]: [unknown[], string, string] = await Promise.all([
    once(child, 'close'),
    text(child.stdout),
    text(child.stderr),
  ]);
  return { code: typeof code === 'number' ? code : null, stdout, stderr };
}

/** Runs a command that must end with status 0. */
export async function succeed(
  file: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const result = await runCommand(file, args, options);
  assert.equal(result.code, 0, `${file} ${args.join(' ')}\n${result.stdout}${result.stderr}`);
  return result;
}

/** A value for `skip` of a test that needs the command `file`: false if it is installed, else a reason. */
export function missingCommand(file: string, debianPackage: string): string | false {
  const { error } = spawnSync(file, ['--help'], { stdio: 'ignore' });
  return error === undefined ? false : `${file} is not installed (Debian package ${debianPackage})`;
}

const children = new Set<ChildProcess>();
let isWatchingExit = false;

/** Kills a child process when this process ends. */
export function endWithTests(child: ChildProcess): void {
  if (!isWatchingExit) {
    isWatchingExit = true;
    process.once('exit', killChildren);
    process.once('SIGTERM', () => process.exit(1));
  }
  children.add(child);
  child.once('exit', () => children.delete(child));
}

/** Kills a child process, and waits until it has ended. */
export async function killChild(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, 'exit');
  child.kill('SIGKILL');
  await ended;
}

function killChildren(): void {
  for (const child of children) {
    child.kill('SIGKILL');
  }
}
