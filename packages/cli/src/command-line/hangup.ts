import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, fstatSync, openSync, writeSync } from 'node:fs';
import { isatty } from 'node:tty';
import { hasNohupTraces } from './nohup-traces.ts';

const nohup = '/usr/bin/nohup';
const pollMs = 500;
/** SIGHUP and the end of a runner belong together if they are at most this many polls apart, in either order. */
const togetherPolls = 20;

let isIgnored = false;

/**
 * Lets a process that was started with `nohup` outlive its terminal. Node.js resets the signals that its parent ignores, so only
 * the streams show `nohup`: it leaves none of them at a terminal. Outside of Linux, it may leave standard input there.
 */
export function ignoreHangupWithoutTerminal(): void {
  // Windows ends the process soon after the signal in any case, so a clean stop is better.
  if (process.platform === 'win32') return;
  const streams = process.platform === 'linux' ? [0, 1, 2] : [1, 2];
  if (streams.some((descriptor) => isatty(descriptor))) return;
  isIgnored = true;
  const pipes = [1, 2].filter((output) => fstatSync(output).isFIFO() || fstatSync(output).isSocket());
  if (pipes.length > 0) hangUpWithRunner(pipes);
  else process.on('SIGHUP', () => undefined);
}

/**
 * A runner that pipes our output hides the terminal as `nohup` does. So SIGHUP counts after all if the parent or the terminal ends
 * with it, and the pipes have lost their readers.
 */
function hangUpWithRunner(pipes: readonly number[]): void {
  let parent = process.ppid;
  let hadTerminal = process.platform === 'linux' && hasControllingTerminal();
  // `concurrently` goes on reading until its children end, so there the end of the terminal is enough. Node.js pipes through sockets.
  const mayRunnerWait = hadTerminal && pipes.every((pipe) => fstatSync(pipe).isSocket());
  let pollsSinceSignal = Number.POSITIVE_INFINITY;
  let pollsSinceEnd = Number.POSITIVE_INFINITY;
  const noteSignal = (): void => {
    if (!hasNohupTraces()) pollsSinceSignal = 0;
  };
  process.on('SIGHUP', noteSignal);
  const timer = setInterval(() => {
    const hasTerminal = hadTerminal && hasControllingTerminal();
    const { ppid } = process;
    pollsSinceSignal += 1;
    pollsSinceEnd = ppid === parent && hasTerminal === hadTerminal ? pollsSinceEnd + 1 : 0;
    parent = ppid;
    hadTerminal = hasTerminal;
    if (Math.max(pollsSinceSignal, pollsSinceEnd) > togetherPolls) return;
    if (!(mayRunnerWait && !hasTerminal) && !pipes.every(hasLostReader)) return;
    clearInterval(timer);
    isIgnored = false;
    process.off('SIGHUP', noteSignal);
    process.kill(process.pid, 'SIGHUP');
  }, pollMs).unref();
}

/** Adds nothing to the output. False if the system does not tell. */
function hasLostReader(pipe: number): boolean {
  try {
    writeSync(pipe, '');
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPIPE';
  }
  if (process.platform !== 'linux' || !fstatSync(pipe).isFIFO()) return false;
  // Linux accepts an empty write to any pipe. Only a poll shows the loss, which Node.js lacks, and bash and BusyBox offer as `read -t 0`.
  const shell = existsSync('/bin/bash') ? '/bin/bash' : '/bin/sh';
  const { status } = spawnSync(shell, ['-c', 'read -t 0 <&3'], {
    stdio: ['ignore', 'ignore', 'ignore', pipe],
    env: {},
    timeout: pollMs,
  });
  return status === 0;
}

/** Whether SIGHUP must not stop this process. */
export function isHangupIgnored(): boolean {
  return isIgnored;
}

/**
 * The words that run a user's command so that it outlives the terminal if this process does. A shell sends SIGHUP to the whole job,
 * and Node.js starts every child with the default action for it.
 */
export function withOwnHangupRule(words: readonly string[]): readonly string[] {
  if (!isIgnored || !hasControllingTerminal()) return words;
  // The nohup of macOS also detaches from the console, which fails in tmux.
  if (process.platform === 'darwin') return ['/bin/sh', '-c', 'trap "" HUP; exec "$@"', 'quorate', ...words];
  return existsSync(nohup) ? [nohup, ...words] : words;
}

function hasControllingTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'));
    return true;
  } catch {
    // As under cron and systemd.
    return false;
  }
}
