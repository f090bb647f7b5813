import type { Command } from 'commander';

/** A subcommand or an option, with its summary. */
export type Choice = { readonly word: string; readonly summary: string };

/** What a shell can complete after the name of a command. */
export type Menu = {
  /** The name of the command, with a space before each word, such as ` member add`. Empty for `quorate` itself. */
  readonly path: string;
  readonly choices: readonly Choice[];
  /** The options that take a path. */
  readonly fileOptions: readonly string[];
  /** True if an argument is a path. */
  readonly takesFiles: boolean;
};

const filePlaceholder = /[<[](?:path|file|dir)[>\]]/;

/** Lists the choices after every command of a program, so that a script can complete them by itself. */
export function menusOf(command: Command, path = ''): readonly Menu[] {
  const help = command.createHelp();
  const options = help.visibleOptions(command);
  const children = command.commands.map((child) => ({ word: child.name(), summary: child.summary() }));
  const flags = options.map((option) => ({
    word: option.long ?? option.short ?? '',
    summary: option.description,
  }));
  const menu = {
    path,
    choices: [...children, ...flags],
    fileOptions: options
      .filter(({ flags: text }) => filePlaceholder.test(text))
      .flatMap(({ short, long }) => [short, long].filter((flag) => flag !== undefined)),
    takesFiles: command.registeredArguments.some((argument) => ['file', 'dir'].includes(argument.name())),
  };
  return [menu, ...command.commands.flatMap((child) => menusOf(child, `${path} ${child.name()}`))];
}
