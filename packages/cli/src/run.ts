import type { Context } from './context.ts';
import { buildProgram } from './program.ts';
import { reportError, runProgram } from './report.ts';
import { refuseLostBytes } from './text/lost-bytes.ts';

const lostBytesHint =
  'Write them as \\xNN and add --escaped; a value may also come from a file or standard input.';

/** Runs `quorate` with the arguments that follow its name. Reports errors itself and resolves to the exit code. */
export async function runQuorate(args: readonly string[], context: Context): Promise<number> {
  try {
    for (const each of args) refuseLostBytes(each, lostBytesHint);
  } catch (error) {
    return reportError(error, context);
  }
  return runProgram(await buildProgram(args, context), args, context);
}
