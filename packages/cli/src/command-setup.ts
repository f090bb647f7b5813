import type { Command } from 'commander';
import { usageError } from './cli-error.ts';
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

/** The options whose value selects keys or their changes, a time or a revision, in whichever command has them. */
const selectors: ReadonlySet<string> = new Set(
  'prefix namespace only to at rev revision index snapshot chain cluster'.split(' '),
);

/** Makes a command and its subcommands refuse a repeated selector. Commander would silently keep the last value. */
export function refuseRepeatedSelectors(command: Command): void {
  for (const option of command.options) {
    if (!option.required || !selectors.has(option.name())) continue;
    let isGiven = false;
    command.on(`option:${option.name()}`, () => {
      if (isGiven)
        throw usageError(`${option.long} is given more than once`, 'Run the command once for each value.');
      isGiven = true;
    });
  }
  for (const inner of command.commands) refuseRepeatedSelectors(inner);
}

/** The index of the first argument after `--`, or the number of arguments. */
export function afterDashes(program: Command, args: readonly string[]): number {
  // Commander removes the dashes from the arguments.
  const { rawArgs } = program as Command & { readonly rawArgs: readonly string[] };
  return args.length - (rawArgs.includes('--') ? rawArgs.length - rawArgs.indexOf('--') - 1 : 0);
}

/** The width of help texts in columns: wide lines are hard to read. */
export function helpWidth({ stdout }: Context): number {
  return Math.min(stdout.columns ?? 100, 100);
}
