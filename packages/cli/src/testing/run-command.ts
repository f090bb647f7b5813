import { PassThrough, Readable, Writable } from 'node:stream';
import type { Context } from '../context.ts';
import { runQuorate } from '../run.ts';
import { commandFile } from './command-file.ts';

export type CommandOptions = {
  /** The content of standard input. Default: empty. */
  readonly stdin?: string | Uint8Array;
  /** Standard input and output are a terminal, at which the content of standard input is typed. */
  readonly isTerminal?: boolean;
  readonly environment?: Readonly<Record<string, string>>;
  readonly directory?: string;
  /** Interrupts the command when aborted. */
  readonly signal?: AbortSignal;
  /** Answers the command's questions, as the shell does. */
  readonly ask?: Context['ask'];
  /** Called with each chunk of standard error. */
  readonly onErrorOutput?: (text: string) => void;
};

export type CommandResult = {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
  /** Standard output before it is decoded. */
  readonly bytes: Buffer;
};

/** Runs a command line in this process, and collects its output. */
export async function runCommand(
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const { isTerminal = false, environment = {} } = options;
  const stdout = new Collector(isTerminal);
  const stderr = new Collector(isTerminal, options.onErrorOutput);
  const input = options.stdin === undefined ? [] : [Buffer.from(options.stdin as string)];
  const terminal = new PassThrough();
  for (const typed of input) terminal.write(typed);
  const stdin = Object.assign(isTerminal ? terminal : Readable.from(input), { isTTY: isTerminal });
  const context: Context = {
    stdin,
    stdout,
    stderr,
    environment,
    directory: options.directory ?? import.meta.dirname,
    program: {
      file: process.execPath,
      args: [...process.execArgv, commandFile],
      name: 'quorate',
    },
    ...(options.ask === undefined ? {} : { ask: options.ask }),
    ...(options.signal === undefined ? {} : { signal: options.signal }),
  };
  const code = await runQuorate(args, context);
  return { code, stdout: stdout.bytes.toString(), stderr: stderr.bytes.toString(), bytes: stdout.bytes };
}

class Collector extends Writable {
  readonly isTTY: boolean;
  readonly #chunks: Buffer[] = [];
  readonly #onText: (text: string) => void;

  constructor(isTTY: boolean, onText: (text: string) => void = () => undefined) {
    super();
    this.isTTY = isTTY;
    this.#onText = onText;
  }

  get bytes(): Buffer {
    return Buffer.concat(this.#chunks);
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.#chunks.push(chunk);
    this.#onText(chunk.toString());
    done();
  }
}
