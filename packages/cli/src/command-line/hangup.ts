import { isatty } from 'node:tty';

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
