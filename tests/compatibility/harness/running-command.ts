import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { endWithTests, killChild } from '../../system/harness/command.ts';
import { eventually, HopelessError } from '../../system/harness/eventually.ts';

/** A command that goes on until it is ended, and whose output grows meanwhile. */
export class RunningCommand implements AsyncDisposable {
  output = '';
  readonly #child: ChildProcessWithoutNullStreams;
  #isClosed = false;

  constructor(file: string, args: readonly string[], environment: Readonly<Record<string, string>> = {}) {
    this.#child = spawn(file, args, { env: { ...process.env, ...environment } });
    endWithTests(this.#child);
    this.#child.stdin.on('error', () => undefined); // It may end without reading all of its input.
    const append = (chunk: Buffer): void => {
      this.output += chunk.toString();
    };
    this.#child.stdout.on('data', append);
    this.#child.stderr.on('data', append);
    this.#child.on('close', () => {
      this.#isClosed = true;
    });
  }

  get pid(): number {
    return this.#child.pid ?? assert.fail('it has not started');
  }

  write(text: string): void {
    this.#child.stdin.write(text);
  }

  /** Waits until the output is this. */
  async prints(expected: string | RegExp): Promise<void> {
    await eventually(`the output is ${String(expected)}`, () => {
      if (typeof expected === 'string' ? this.output === expected : expected.test(this.output)) return;
      if (this.#isClosed)
        throw new HopelessError(`it has ended without ${String(expected)}:\n${this.output}`);
      assert.fail(`so far it is:\n${this.output}`);
    });
  }

  /** Ends it with SIGTERM, and waits until it has ended. */
  async stop(): Promise<void> {
    const ended = once(this.#child, 'exit');
    assert(this.#child.kill('SIGTERM'), `it had ended:\n${this.output}`);
    await ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await killChild(this.#child);
  }
}
