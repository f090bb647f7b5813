import { join } from 'node:path';
import type { Program } from './command-line/context.ts';
import { exitCodes } from './command-line/exit-code.ts';
import { exitIfHung } from './command-line/force-exit.ts';
import { runQuorate } from './command-line/run.ts';

// The reader of the output, such as `head`, may close the pipe early. That is no error.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit(exitCodes.ok.code);
  process.stderr.write(`quorate: cannot write to standard output: ${error.message}\n`);
  process.exit(exitCodes.error.code);
});
// Ignore errors of standard error: they cannot be reported, and a member must continue without its log.
process.stderr.on('error', () => undefined);

const { stdin, stdout, stderr, env } = process;
// The executable is compiled from a CommonJS bundle, which cannot await here.
void runQuorate(process.argv.slice(2), {
  stdin,
  stdout,
  stderr,
  environment: env,
  directory: process.cwd(),
  program: thisProgram(),
}).then((code) => {
  process.exitCode = code;
  exitIfHung(code);
});

function thisProgram(): Program {
  const file = process.execPath;
  // Bun has no such module.
  if (process.getBuiltinModule('node:sea')?.isSea()) return { file, args: [], name: process.argv0 };
  const isCheckout = import.meta.filename.endsWith('.ts');
  const command = join(import.meta.dirname, isCheckout ? '../../..' : '..', 'bin/quorate.js');
  const isInPath = !isCheckout && env['npm_command'] !== 'exec';
  return { file, args: [...process.execArgv, command], name: isInPath ? 'quorate' : 'npx quorate' };
}
