import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { menusOf } from '../completion/menus.ts';
import { scripts } from '../completion/scripts.ts';
import type { Invocation } from '../invocation.ts';
import { write } from '../output.ts';

const description = `Prints a script with which Tab completes commands and options in bash, zsh or fish.

  bash   quorate completion bash > ~/.local/share/bash-completion/completions/quorate
  zsh    quorate completion zsh > "\${fpath[1]}/_quorate"
  fish   quorate completion fish > ~/.config/fish/completions/quorate.fish

Then open another shell. To try it in the current shell: source <(quorate completion bash)`;

/** `quorate completion`. The program must have all its commands, because the script lists them. */
export function addCompletion(program: Command, { context }: Invocation): void {
  program
    .command('completion')
    .summary('print a completion script for bash, zsh or fish')
    .description(description)
    .argument('<shell>', 'bash, zsh or fish')
    .action(async (shell: string) => {
      if (shell !== 'bash' && shell !== 'zsh' && shell !== 'fish') {
        throw usageError(`there is no completion for ${JSON.stringify(shell)}`, 'Write bash, zsh or fish.');
      }
      await write(context.stdout, scripts[shell](menusOf(program)));
    });
}
