import { closeSync, existsSync, openSync } from 'node:fs';
import { isatty } from 'node:tty';

const nohup = '/usr/bin/nohup';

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
  process.on('SIGHUP', () => undefined);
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
