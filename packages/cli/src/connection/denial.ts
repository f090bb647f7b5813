import type { QuorateError } from '@quorate/client';
import { printable } from '@quorate/text/printable';
import { CliError } from '../cli-error.ts';
import { exitCodeOf } from '../exit-code.ts';
import { shown } from '../format/cells.ts';

/**
 * Adds to "permission denied" who was refused, and what. The client's message leaves out the key, because programs log it.
 * `user` is empty if nobody has logged in by name. Other errors stay as they are.
 */
export function explainDenial(error: unknown, user: string): unknown {
  if (!isDenial(error) || isProtectedMode(error)) return error;
  const subjects = { 'key or prefix': error.key, 'lock or election': error.lock, job: error.job };
  const [kind, name] = Object.entries(subjects).find(([, text]) => text !== undefined) ?? [];
  const who = user === '' ? '' : ` to the user ${shown(user)}`;
  const what = name === undefined ? '' : ` for the ${kind} "${printable(Buffer.from(name))}"`;
  const { message, hint } = error;
  return new CliError(`${message}${who}${what}`, { exitCode: exitCodeOf(error), hint, cause: error });
}

/** Whether a member has refused this host, whoever the user is. */
export function isProtectedMode(error: unknown): boolean {
  return isDenial(error) && error.message.startsWith('protected mode');
}

/** Compares the name, because importing the class would load the client for every command. */
function isDenial(error: unknown): error is QuorateError {
  return (
    error instanceof Error &&
    error.name === 'QuorateError' &&
    'code' in error &&
    error.code === 'permission-denied'
  );
}
