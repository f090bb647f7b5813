import { usageError } from './cli-error.ts';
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
