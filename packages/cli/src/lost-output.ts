import type { Command } from 'commander';
import type { Context, Output } from './context.ts';
import { exitCodes } from './exit-code.ts';

/** Commands that print until they are interrupted, or until their reader leaves. */
const endless = ['watch', 'lock', 'elect', 'lease keep-alive'];
/** Commands that change nothing, and may have much to print. */
const listing = ['get', 'history', 'export', 'inspect wal'];

/** The outputs without which the running command has no reason to go on. */
const essential = new WeakSet<Output>();

/**
 * Handles the errors of the process's standard output. A command that only prints ends at once. Any other one finishes its work
 * without output, so that it leaves nothing half done, and its exit code still tells the result.
 */
export function handleLostOutput(): void {
  const { stdout, stderr } = process;
  let isReported = false;
  stdout.on('error', (error: NodeJS.ErrnoException) => {
    // It is no error that a reader such as `head` has left, or that the terminal was closed.
    const hasReaderLeft = error.code === 'EPIPE' || (error.code === 'EIO' && stdout.isTTY);
    if (!hasReaderLeft && !isReported) {
      isReported = true;
      stderr.write(`quorate: cannot write to standard output: ${error.message}\n`);
      process.exitCode ||= exitCodes.error.code;
    }
    if (essential.has(stdout)) process.exit();
  });
  // Ignore errors of standard error: they cannot be reported, and a member must continue without its log.
  stderr.on('error', () => undefined);
}

/** Records for `handleLostOutput` which command runs. */
export function noteRunningCommand(command: Command, { stdout, scriptLine }: Context): void {
  const { parent, args } = command;
  const name = parent?.parent ? `${parent.name()} ${command.name()}` : command.name();
  // A lock must be held until its command has ended, and the later lines of a script must run.
  const guardsCommand = name === 'lock' && args.length > 1;
  const isEndless = endless.includes(name) && !guardsCommand && command.getOptionValue('once') !== true;
  if (isEndless || (listing.includes(name) && scriptLine === undefined)) essential.add(stdout);
  else essential.delete(stdout);
}
