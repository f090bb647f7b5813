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
    .enablePositionalOptions()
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

/**
 * For `NAME COMMAND...`: refuses an option or `--` that follows the first word of COMMAND, unless `--` precedes COMMAND.
 * Commander would take it away from COMMAND. The check runs before the line is parsed, because `--help` ends the parsing.
 */
export function refuseOptionsInCommand(program: Command, command: Command): void {
  program.hook('preSubcommand', (_program, chosen) => {
    if (chosen !== command) return;
    const words = program.args.slice(1).values();
    let operands = 0;
    for (const word of words) {
      // Commander passes on a negative number, as in `kill -9`.
      if (!/^-./.test(word) || /^-\d*\.?\d+(e[+-]?\d+)?$/.test(word)) {
        operands += 1;
        continue;
      }
      // The message does not quote the word, because it may hold a password.
      if (operands > 1) {
        const hint = `Write -- before the command: quorate ${command.name()} NAME [OPTIONS] -- COMMAND [ITS OPTIONS]`;
        throw usageError('an option after the command may be meant for quorate or for the command', hint);
      }
      const [flag] = /^--[^=]*|^-./.exec(word) ?? [];
      const option = command.options.find(({ long, short }) => flag === long || flag === short);
      // Commander handles `--`, `--help` and unknown options.
      if (option === undefined) return;
      if (option.required && word === flag) words.next();
    }
  });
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
