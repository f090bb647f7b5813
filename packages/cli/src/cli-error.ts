import { exitCodes } from './exit-code.ts';

export type CliErrorOptions = {
  /** Default 1. Another program's exit code is passed on as it is. */
  readonly exitCode?: number;
  readonly hint?: string | null | undefined;
  readonly isReported?: boolean;
  readonly cause?: unknown;
};

/** An error that the user can correct. Its message has one line for each problem, without a full stop. */
export class CliError extends Error {
  override readonly name = 'CliError';
  readonly exitCode: number;
  /** How to correct it, in full sentences. Null if there is no advice. */
  readonly hint: string | null;
  /** The command has printed the problem already: only the exit code has to be set. */
  readonly isReported: boolean;

  constructor(message: string, options: CliErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.exitCode = options.exitCode ?? exitCodes.error.code;
    this.hint = options.hint ?? null;
    this.isReported = options.isReported ?? false;
  }
}

/** An error in the command line, or in a transaction or a line of the shell. */
export function usageError(message: string, hint?: string | null): CliError {
  return new CliError(message, { exitCode: exitCodes.usage.code, hint });
}

/** Throws a usage error for an empty argument, which often comes from an unset variable in a script. */
export function refuseEmpty(name: string, argument: string | Uint8Array | undefined, hint: string): void {
  if (argument?.length === 0) throw usageError(`${name} is empty`, hint);
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
