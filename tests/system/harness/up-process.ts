import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { endWithTests, quorateArguments } from './command.ts';
import { eventually } from './eventually.ts';

/**
 * A `quorate up` process on free ports. It runs the sources unless `command` has the file and the first arguments of
 * another program.
 */
export class UpProcess implements AsyncDisposable {
  readonly #child: ChildProcess;
  #output = '';

  constructor(
    directory: string,
    basePort: number,
    members: number,
    command: readonly [string, ...string[]] = [process.execPath, ...quorateArguments],
  ) {
    const flags = [`--data-dir=${directory}`, `--base-port=${basePort}`, `--members=${members}`];
    const [file, ...args] = command;
    this.#child = spawn(file, [...args, 'up', ...flags], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    endWithTests(this.#child);
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk: Buffer) => {
        this.#output += chunk.toString();
      });
    }
  }

  get output(): string {
    return this.#output;
  }

  /** Waits for a line of its output. */
  async says(expected: RegExp): Promise<RegExpExecArray> {
    return eventually(`quorate up prints ${expected}`, () => {
      const match = expected.exec(this.#output);
      assert(match !== null, this.#output);
      return match;
    });
  }

  /** Sends Ctrl-C or another signal, waits for the end and returns the exit code. */
  async interrupt(signal: NodeJS.Signals = 'SIGINT'): Promise<number | null> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      const exited = once(this.#child, 'exit');
      this.#child.kill(signal);
      await exited;
    }
    return this.#child.exitCode;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.interrupt();
  }
}
