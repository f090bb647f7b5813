import type { Readable, Writable } from 'node:stream';

/** An input that may be a terminal. */
export type Input = Readable & { readonly isTTY?: boolean };

/** An output that may be a terminal. */
export type Output = Writable & { readonly isTTY?: boolean; readonly columns?: number };

/** How to run this program again. */
export type Program = {
  /** The file to execute: Node.js, or this program itself if it is an executable. */
  readonly file: string;
  /** The arguments that come before those of a command. */
  readonly args: readonly string[];
  /** What a user types to call it, such as `npx quorate`. */
  readonly name: string;
};

/** The streams, variables and paths that a command uses. Tests pass their own. */
export type Context = {
  readonly stdin: Input;
  readonly stdout: Output;
  readonly stderr: Output;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The directory that relative paths start from. */
  readonly directory: string;
  readonly program: Program;
  /** Asks the user for a line; resolves to null at the end of input. Absent if a command may read `stdin` itself. */
  readonly ask?: (prompt: string) => Promise<string | null>;
  /** The number of the script's line that has this command. Other commands of the script write to the same output. */
  readonly scriptLine?: number;
  /** Cancels the command when aborted: Ctrl-C in the shell. */
  readonly signal?: AbortSignal;
};
