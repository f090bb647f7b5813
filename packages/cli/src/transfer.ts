import { tmpdir } from 'node:os';
import { EngineError } from '@quorate/kv';
import { codeOf } from '@quorate/protocol/realms';
import { StorageError } from '@quorate/storage';
import { CliError, messageOf } from './cli-error.ts';
import type { Context } from './context.ts';
import { ProgressLine } from './format/progress-line.ts';
import { Interruption } from './interruption.ts';
import { freePassedDataEarly } from './serve/heap-tuning.ts';

/** After Ctrl-C, `signal` is aborted and `line.update` throws. */
export type Transfer = { readonly line: ProgressLine; readonly signal: AbortSignal };

/** The file or directory that is written. Unless `buildsStateThere`, the state of a backup is built in the temporary directory. */
type Destination = string | { readonly name: string; readonly buildsStateThere: boolean };

/**
 * Runs work that streams much data into a file or directory, and removes what it has written if it fails.
 * Ctrl-C makes it fail, because a process that just ends would leave that behind.
 */
export async function transfer<Result>(
  place: Destination,
  context: Context,
  work: (transfer: Transfer) => Promise<Result>,
): Promise<Result> {
  freePassedDataEarly();
  using interruption = new Interruption(context);
  const { signal } = interruption;
  using line = new ProgressLine(context.stderr, signal);
  try {
    return await work({ line, signal });
  } catch (cause) {
    throw signal.aborted
      ? new CliError('interrupted; nothing was written', { cause })
      : reworded(place, cause);
  }
}

const tooManyFiles = {
  problem: 'too many files and connections are open',
  hint: 'Raise the limit (ulimit -n).',
};

/** The failures whose cause is a limit of the process and not the disk, by the code of the system's error. */
const processLimits = new Map<unknown, { readonly problem: string; readonly hint: string }>([
  [
    'ERR_ACCESS_DENIED',
    {
      problem: 'the permission model of Node.js forbids a call',
      hint: 'Allow the call if Node.js has a flag for it, or run without the permission model.',
    },
  ],
  ['EMFILE', tooManyFiles],
  ['ENFILE', tooManyFiles],
]);

/** The errors of the disk advise a member. */
function reworded(place: Destination, cause: unknown): unknown {
  const { name, buildsStateThere } =
    typeof place === 'string' ? { name: place, buildsStateThere: false } : place;
  if (!(cause instanceof EngineError || cause instanceof StorageError)) return cause;
  const limit = processLimits.get(codeOf(cause.cause));
  if (limit !== undefined) {
    const file = cause instanceof EngineError ? cause.path : cause.file;
    const text = `${limit.problem} at ${file ?? name} (${messageOf(cause.cause)})`;
    return new CliError(text, { hint: limit.hint, cause });
  }
  if (cause instanceof EngineError) {
    const problem = cause.code === 'disk-full' ? 'no space is left' : cause.message;
    const hint = buildsStateThere
      ? 'Nothing was written. The data directory needs room for twice the store.'
      : 'Set TMPDIR to a writable directory with room for the whole store.';
    return new CliError(`cannot build the state in ${buildsStateThere ? name : tmpdir()}: ${problem}`, {
      hint,
      cause,
    });
  }
  if (cause.code === 'disk-full') {
    const hint = 'Nothing was written. Free some space, or choose another disk.';
    return new CliError(`no space left on the disk for ${name}`, { hint, cause });
  }
  if (cause.code === 'not-writable') {
    return new CliError(`not permitted to write ${name}`, { hint: 'Choose another directory.', cause });
  }
  if (cause.code !== 'disk-failed' || cause.cause === undefined) return cause;
  const text = `the disk failed at ${cause.file ?? name} (${messageOf(cause.cause)})`;
  return new CliError(text, { hint: 'Check the disk, or choose another one.', cause });
}
