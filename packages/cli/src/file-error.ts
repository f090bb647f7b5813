import { getSystemErrorMessage } from 'node:util';
import { CliError } from './cli-error.ts';

/** The error for a file or directory that cannot be used. `what` is for example "cannot read". */
export function fileError(what: string, path: string, cause: unknown): CliError {
  const errno = cause instanceof Error && 'errno' in cause ? Number(cause.errno) : 0;
  const reason = errno < 0 ? getSystemErrorMessage(errno) : String(cause);
  return new CliError(`${what} ${path}: ${reason}`, { cause });
}
