import { join, sep } from 'node:path';
import type { Program } from './context.ts';
import { exitIfHung } from './force-exit.ts';
import { ignoreHangupWithoutTerminal } from './hangup.ts';
import { handleLostOutput } from './lost-output.ts';
import { keepDebuggerClosed } from './node-options.ts';
import { runQuorate } from './run.ts';
import { hideSqliteWarning } from './sqlite-warning.ts';

keepDebuggerClosed();
ignoreHangupWithoutTerminal();
handleLostOutput();
hideSqliteWarning();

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
  // The output may have failed, although the command has succeeded.
  if (code !== 0) process.exitCode = code;
  exitIfHung(code);
});

function thisProgram(): Program {
  const file = process.execPath;
  // Bun has no such module.
  if (process.getBuiltinModule('node:sea')?.isSea()) return { file, args: [], name: process.argv0 };
  const isCheckout = import.meta.filename.endsWith('.ts');
  const command = join(import.meta.dirname, isCheckout ? '../../..' : '..', 'bin/quorate.js');
  // Outside a project, npx runs the package from its cache. There, `npx quorate` would fetch an unrelated package.
  const isInProject = isCheckout || (env['npm_command'] === 'exec' && !command.split(sep).includes('_npx'));
  return { file, args: [...process.execArgv, command], name: isInProject ? 'npx quorate' : 'quorate' };
}
