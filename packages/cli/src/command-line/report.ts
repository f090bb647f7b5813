import type { CertificateError } from '@quorate/certificates';
import type { QuorateError } from '@quorate/client';
import { type Command, CommanderError } from 'commander';
import { CliError } from './cli-error.ts';
import type { Context } from './context.ts';
import { exitCodeOf, exitCodes } from './exit-code.ts';
import { hintForOtherName } from './other-names.ts';
import { styled } from './output.ts';

/** Runs one command line of a program, prints its error if it fails, and resolves to the exit code. */
export async function runProgram(
  program: Command,
  args: readonly string[],
  context: Context,
): Promise<number> {
  try {
    await program.parseAsync(args, { from: 'user' });
    return exitCodes.ok.code;
  } catch (error) {
    return reportError(error, context);
  }
}

/** Prints an error, in one line if it is an expected one, and returns its exit code. */
export function reportError(error: unknown, context: Context): number {
  if (error instanceof CommanderError) return reportUsage(error, context);
  if (error instanceof CliError) {
    if (!error.isReported) for (const line of error.message.split('\n')) tell(context, line, error.hint);
    return error.exitCode;
  }
  if (isCertificateError(error)) {
    tell(context, error.message, error.hint);
    return exitCodes.error.code;
  }
  if (isClientError(error)) {
    tell(context, error.message, error.hint);
    return exitCodeOf(error);
  }
  // The error is a bug: a report of it needs the stack.
  context.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
  return exitCodes.error.code;
}

/** Compares the name, because importing the class would load the client library for every command. */
function isClientError(error: unknown): error is QuorateError {
  return error instanceof Error && error.name === 'QuorateError';
}

function isCertificateError(error: unknown): error is CertificateError {
  return error instanceof Error && error.name === 'CertificateError';
}

function reportUsage(error: CommanderError, context: Context): number {
  // The user asked for the help or the version, and commander has printed it.
  if (error.exitCode === 0) return exitCodes.ok.code;
  // The command line names no subcommand: commander has printed the help on standard error.
  if (error.code === 'commander.help') return exitCodes.usage.code;
  const [message = '', ...suggestion] = error.message.replace(/^error: /, '').split('\n');
  const [, unknown = ''] = /^unknown command '(.*)'$/.exec(message) ?? [];
  const hint = hintForOtherName(unknown) ?? suggestion.join(' ').replace(/^\((.*)\)$/, '$1');
  tell(context, message, hint);
  return exitCodes.usage.code;
}

function tell({ stderr, scriptLine }: Context, message: string, hint: string | null): void {
  const name = styled(stderr, 'red', 'quorate:');
  const line = message.replaceAll(/\s*\n\s*/g, ' ').replace(/\.$/, '');
  const place = scriptLine === undefined ? '' : `line ${scriptLine}: `;
  stderr.write(`${name} ${place}${line}${hint === null || hint === '' ? '' : `. ${hint}`}\n`);
}
