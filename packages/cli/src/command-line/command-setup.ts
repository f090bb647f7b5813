import type { Command } from 'commander';
import type { Context } from './context.ts';
import { noteRunningCommand } from './lost-output.ts';

/**
 * Makes a program throw instead of ending the process, and write to the streams of the context. Only subcommands that
 * are added afterwards inherit this.
 */
export function prepare(program: Command, context: Context): Command {
  const { stdout, stderr } = context;
  return program
    .exitOverride()
    .hook('preAction', (_program, command) => noteRunningCommand(command, context))
    .showSuggestionAfterError()
    .helpCommand('help [command]', 'explain a command')
    .configureHelp({ helpWidth: helpWidth(context) })
    .configureOutput({
      writeOut: (text) => void stdout.write(text),
      writeErr: (text) => void stderr.write(text),
      // `reportError` prints errors, in one line.
      outputError: () => undefined,
    });
}

/** The width of help texts in columns: wide lines are hard to read. */
export function helpWidth({ stdout }: Context): number {
  return Math.min(stdout.columns ?? 100, 100);
}
