import { CliError, usageError } from './cli-error.ts';
import type { Context } from './context.ts';
import { LineReader } from './text/line-reader.ts';

const question = 'Type "yes" to continue: ';

/** Asks at the terminal. Ctrl-C and Ctrl-D say no. Rejects with a usage error if there is no terminal. */
export async function confirm({ stdin, stderr, ask }: Context): Promise<boolean> {
  if (ask !== undefined) return (await ask(question))?.trim() === 'yes';
  if (stdin.isTTY !== true) {
    throw usageError('standard input is not a terminal, so the command cannot ask: confirm with --yes');
  }
  const reader = new LineReader({ input: stdin, output: stderr });
  reader.onInterrupt(() => reader.close());
  try {
    const answer = await reader.ask(question);
    if (answer === null) stderr.write('\n');
    return answer?.trim() === 'yes';
  } finally {
    reader.close();
  }
}

/** Whether a person has typed the command, as far as its streams tell. */
export function isInteractive({ stdin, stdout, stderr, ask, scriptLine }: Context): boolean {
  return (
    ask !== undefined || (scriptLine === undefined && [stdin, stdout, stderr].every(({ isTTY }) => isTTY))
  );
}

/** Says what is about to happen, and rejects unless the user agrees. */
export async function confirmOrFail(context: Context, consequence: string): Promise<void> {
  context.stderr.write(`${consequence}\n`);
  if (!(await confirm(context))) throw new CliError('nothing was changed');
}
