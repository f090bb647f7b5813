import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { write } from 'node:fs';
import type { Socket } from 'node:net';
import { setImmediate as nextIteration } from 'node:timers/promises';
import type { Command } from 'commander';
import { fatalSignals } from './child/fatal-signals.ts';
import { systemProcessTable } from './child/process-table.ts';
import { ProcessTree } from './child/process-tree.ts';
import { type StopOptions, stopTree } from './child/stop-tree.ts';
import { suspendTogether } from './child/suspend-together.ts';
import { CliError, messageOf, usageError } from './cli-error.ts';
import type { Context, Output } from './context.ts';
import { parseDuration } from './format/units.ts';
import { withOwnHangupRule } from './hangup.ts';
import { systemTime } from './timepiece.ts';
import { StopSignals } from './up/stop-signals.ts';

export type GraceOption = { readonly grace?: string };

export type Grace = Pick<StopOptions, 'graceMs' | 'stepMs'>;

type ChildOptions = {
  readonly variables: Context['environment'];
  /** Stops the command when aborted, and then all that it has started. */
  readonly signal: AbortSignal;
  /** Stops them all at once. */
  readonly lost?: AbortSignal;
  readonly grace: Grace;
  /** Default: the standard input of this process. */
  readonly input?: Uint8Array;
};

const defaultGrace = '10s';
/** Docker kills ten seconds after SIGTERM. The rest of that time is for the script's trap and the release of the lock. */
const defaultStepMs = 7_000;
/** Has a mark for each `quorate` that a process runs under, so that they can be nested. */
const marksVariable = 'QUORATE_COMMAND_MARKS';
/** The descendants are listed this often, or more rarely if that would take more than a hundredth of the time. */
const rememberEveryMs = 1_000;

/** Adds the option for the grace period. */
export function withGrace(command: Command): Command {
  return command.option(
    '--grace <duration>',
    `how long COMMAND may take to end after SIGTERM, before it is killed (default: ${defaultGrace})`,
  );
}

export function graceOf({ grace }: GraceOption): Grace {
  const graceMs = parseDuration('--grace', grace ?? defaultGrace, 0);
  return grace === undefined ? { graceMs, stepMs: defaultStepMs } : { graceMs };
}

/**
 * Runs a user's command until its process ends, and leaves alone what it has started in the background. If it is stopped by a
 * signal of the options, waits until those processes have ended too. If it fails, rejects with an error that passes on its exit code.
 */
export async function runChild(
  words: readonly string[],
  options: ChildOptions,
  context: Context,
): Promise<void> {
  if (context.signal === undefined) return run(words, options, context);
  // The shell has no handlers of signals. A signal still ends it, but only after the command.
  const ending = new AbortController();
  try {
    using signals = new StopSignals(fatalSignals());
    void signals.first.then(() => ending.abort());
    await run(words, { ...options, signal: AbortSignal.any([options.signal, ending.signal]) }, context);
  } finally {
    if (ending.signal.aborted) process.kill(process.pid, 'SIGTERM');
  }
}

async function run(words: readonly string[], options: ChildOptions, context: Context): Promise<void> {
  const [command = '', ...args] = withOwnHangupRule(words);
  if (!words[0]) throw usageError('the command to run is empty');
  const { variables, input } = options;
  const mark = randomUUID();
  const marks = `${context.environment[marksVariable] ?? ''} ${mark}`.trim();
  // The command writes to our files itself. So it sees a terminal, and a service that it starts can write after we have ended.
  const outputs = [context.stdout, context.stderr].map((output) => descriptorOf(output) ?? 'pipe');
  let child: ChildProcess;
  try {
    child = spawn(command, args, {
      cwd: context.directory,
      env: { ...context.environment, ...variables, [marksVariable]: marks },
      stdio: [input === undefined ? 'inherit' : 'pipe', ...outputs],
    });
    await once(child, 'spawn');
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    throw usageError(`cannot run ${JSON.stringify(command)}: ${error.message}`);
  }
  // A command need not read its input. Its exit code tells whether it has failed.
  child.stdin?.on('error', () => undefined).end(input);
  child.stdout?.pipe(context.stdout, { end: false });
  child.stderr?.pipe(context.stderr, { end: false });
  await supervise(child, mark, options, context);
  // A service may keep the pipes open. What the command itself has written is in them, and is read in the next iteration.
  await nextIteration();
  for (const pipe of [child.stdout, child.stderr]) (pipe as Socket | null)?.unref();
  if (child.exitCode !== 0) throw new CliError('', { exitCode: child.exitCode ?? 1, isReported: true });
}

/** Prints a line on standard error while a command runs. The command may have filled that pipe, which must not block its stop. */
export function tellBesideChild({ stderr }: Context, message: string): void {
  const line = `quorate: ${message}\n`;
  const descriptor = descriptorOf(stderr);
  if (descriptor === undefined) stderr.write(line);
  // A failure of standard error cannot be reported.
  else write(descriptor, line, () => undefined);
}

function descriptorOf(output: Output): number | undefined {
  return 'fd' in output && typeof output.fd === 'number' ? output.fd : undefined;
}

/** Resolves when the child has ended by itself, or has been stopped with its descendants. */
async function supervise(
  child: ChildProcess,
  mark: string,
  { signal, lost, grace }: ChildOptions,
  context: Context,
): Promise<void> {
  const exited = new Promise((resolve) => child.once('exit', resolve));
  // `kill` reports here that the child belongs to another user. Then it is waited for.
  child.on('error', (error) => tellBesideChild(context, `cannot stop the command: ${error.message}`));
  const table = systemProcessTable();
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null;
  const tree =
    table && new ProcessTree(table, { id: child.pid ?? 0, parentId: process.pid, mark, isRunning });
  const tell = (message: string): void => tellBesideChild(context, message);
  using _suspension = lost && table && tree && suspendTogether({ tree, table, tell });
  const stops = lost === undefined ? [signal] : [signal, lost];
  const isStopped = (): boolean => stops.some(({ aborted }) => aborted);
  const waiting = new AbortController();
  const wake = (): void => waiting.abort();
  child.once('exit', wake);
  for (const stop of stops) stop.addEventListener('abort', wake);
  let interruptedRoot: number | undefined;
  const noteInterrupt = (): void => void (interruptedRoot = child.pid);
  process.on('SIGINT', noteInterrupt);
  if (!isStopped()) await followDescendants(tree, waiting.signal);
  for (const stop of stops) stop.removeEventListener('abort', wake);
  // Ctrl-C reaches both processes, and the end of the child may be noticed first.
  if (!isStopped()) await nextIteration();
  process.off('SIGINT', noteInterrupt);
  if (!isStopped()) return;
  const stopping = { ...grace, mayBeCleaningUp: signal.aborted, interruptedRoot, time: systemTime, tell };
  await stopChild(
    child,
    table && tree && { ...stopping, tree, table, root: child.pid, lost },
    grace.graceMs,
    exited,
  );
}

async function followDescendants(tree: ProcessTree | null, until: AbortSignal): Promise<void> {
  for (let pauseMs = rememberEveryMs; ; ) {
    await systemTime.pause(pauseMs, until);
    if (until.aborted) return;
    const startMs = systemTime.nowMs();
    // A system that does not list its processes is reported when the command must be stopped.
    await tree?.remember().catch(() => undefined);
    pauseMs = Math.max(rememberEveryMs, 100 * (systemTime.nowMs() - startMs));
  }
}

async function stopChild(
  child: ChildProcess,
  stopping: StopOptions | null,
  graceMs: number,
  exited: Promise<unknown>,
): Promise<void> {
  try {
    if (stopping !== null) await stopTree(stopping);
  } catch (error) {
    stopping?.tell(`cannot list processes, so only the command itself is stopped: ${messageOf(error)}`);
  }
  // The child still runs here only if the system does not show it.
  child.kill('SIGTERM');
  const timer = setTimeout(() => child.kill('SIGKILL'), Math.min(graceMs, 2 ** 31 - 1));
  await exited;
  clearTimeout(timer);
}
