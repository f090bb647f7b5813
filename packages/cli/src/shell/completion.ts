import type { Command } from 'commander';

/**
 * Completes the name of a command or an option at the end of a line. Returns the candidates, each with a space after
 * it, and the part of the line that they replace.
 */
export function completeLine(program: Command, line: string): [string[], string] {
  const words = line.trimStart().split(/\s+/);
  const last = words.pop() ?? '';
  const command = descend(program, words);
  if (command === null) return [[], last];
  const isLeaf = command.commands.length === 0;
  const names =
    last.startsWith('-') || isLeaf ? optionsOf(command) : command.commands.map((each) => each.name());
  const candidates = names.filter((name) => name.startsWith(last)).map((name) => `${name} `);
  // The arguments of a command without subcommands are keys and values, so only a word that starts with `-` is
  // completed.
  return [isLeaf && !last.startsWith('-') ? [] : candidates, last];
}

/** The command that the words name, or null if there is no such command. */
function descend(program: Command, words: readonly string[]): Command | null {
  let command = program;
  for (const word of words) {
    if (command.commands.length === 0) return command;
    if (command === program && word === 'help') continue;
    const next = childNamed(command, word);
    if (next === undefined) return null;
    command = next;
  }
  return command;
}

export function childNamed(command: Command, name: string): Command | undefined {
  return command.commands.find((each) => each.name() === name || each.aliases().includes(name));
}

function optionsOf(command: Command): string[] {
  return [...command.options.map((option) => option.long ?? option.short ?? ''), '--help'];
}
