import type { CertificateError } from '@quorate/certificates';
import type { QuorateError } from '@quorate/client';
import { type Command, CommanderError } from 'commander';
import { CliError, usageError } from './cli-error.ts';
import { refuseRepeatedSelectors } from './command-setup.ts';
import type { Context } from './context.ts';
import { refuseKeysForPaths } from './key-for-path.ts';
import { exitCodeOf, exitCodes } from './exit-code.ts';
import { shown, shownMessage } from './format/cells.ts';
import { hintForOtherName } from './other-names.ts';
import { styled } from './output.ts';

/** Runs one command line of a program, prints its error if it fails, and resolves to the exit code. */
export async function runProgram(
  program: Command,
  args: readonly string[],
  context: Context,
): Promise<number> {
  try {
    refuseRepeatedSelectors(program);
    refuseKeysForPaths(program, context.directory);
    if (args[0] === 'help' && args.length > 2) subcommandOf(program, args.slice(1))?.help();
    await program.parseAsync(args, { from: 'user' });
    return exitCodes.ok.code;
  } catch (error) {
    return reportError(error, context);
  }
}

/** The help command of commander looks only at the first of several names. */
function subcommandOf(command: Command, [name, ...rest]: readonly string[]): Command | undefined {
  if (name === undefined) return command;
  const inner = command.commands.find((each) => [each.name(), ...each.aliases()].includes(name));
  return inner && subcommandOf(inner, rest);
}

/** Prints an error, in one line if it is an expected one, and returns its exit code. */
export function reportError(error: unknown, context: Context): number {
  if (error instanceof CommanderError) return reportUsage(error, context);
  const expected = toCliError(error);
  if (expected !== null) {
    const lines = expected.isReported ? [] : expected.message.split('\n');
    for (const line of lines) tell(context, line, expected.hint);
    return expected.exitCode;
  }
  if (isNamed<CertificateError>(error, 'CertificateError')) {
    tell(context, error.message, error.hint);
    return exitCodes.error.code;
  }
  if (isNamed<QuorateError>(error, 'QuorateError')) {
    // A line end in the name of a user or a role must not become a space.
    tell(context, /^(?:user|role)-/.test(error.code) ? shown(error.message) : error.message, error.hint);
    return exitCodeOf(error);
  }
  // The error is a bug: a report of it needs the stack.
  context.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
  return exitCodes.error.code;
}

/** The errors of other packages whose messages say what to do. Null for any other error. */
function toCliError(error: unknown): CliError | null {
  if (error instanceof CliError) return error;
  if (isNamed(error, 'ConfigurationError')) return usageError(error.message);
  return isNamed(error, 'StorageError', 'SnapshotError', 'ClusterError', 'BackupError', 'BucketError')
    ? new CliError(error.message)
    : null;
}

/** Compares the name, because importing the classes would load their packages for every command. */
function isNamed<Named extends Error>(error: unknown, ...names: readonly Named['name'][]): error is Named {
  return error instanceof Error && names.includes(error.name);
}

function reportUsage(error: CommanderError, context: Context): number {
  // The user asked for the help or the version, and commander has printed it.
  if (error.exitCode === 0) return exitCodes.ok.code;
  // The command line names no subcommand: commander has printed the help on standard error.
  if (error.code === 'commander.help') return exitCodes.usage.code;
  const [message = '', ...suggestion] = error.message.replace(/^error: /, '').split('\n');
  const [, unknown = ''] = /^unknown (?:command|option) '(-\w|[^=']*)/.exec(message) ?? [];
  const hint = hintForOtherName(unknown) ?? suggestion.join(' ').replace(/^\((.*)\)$/, '$1');
  tell(context, message, hint);
  return exitCodes.usage.code;
}

function tell({ stderr, scriptLine }: Context, message: string, hint: string | null): void {
  const name = styled(stderr, 'red', 'quorate:');
  const line = message.replaceAll(/\s*\n\s*/g, ' ').replace(/\.$/, '');
  const lineNumber = scriptLine === undefined ? '' : `line ${scriptLine}: `;
  const advice = hint === null || hint === '' ? '' : `. ${hint.split('\n').map(shownMessage).join('\n')}`;
  stderr.write(`${name} ${lineNumber}${shownMessage(line)}${advice}\n`);
}
