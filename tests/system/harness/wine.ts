import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { endWithTests, runCommand, succeed } from './command.ts';
import { eventually, HopelessError } from './eventually.ts';
import { runtime } from './runtimes.ts';

/** The name that Windows programs have for a path of this machine. */
export function windowsPath(path: string): string {
  return `Z:${path.replaceAll('/', '\\')}`;
}

/** A Windows of its own for a test, with the Windows build of Node.js 22. Disposal ends its processes. */
export class Wine implements AsyncDisposable {
  readonly #directory: string;
  readonly #node: string;
  readonly #environment: Readonly<Record<string, string>>;
  #started = 0;

  private constructor(directory: string, node: string) {
    this.#directory = directory;
    this.#node = node;
    // Without these libraries, Wine does not offer to download .NET and a browser.
    const overrides = 'mscoree,mshtml=';
    this.#environment = {
      WINEPREFIX: join(directory, 'wine'),
      WINEDEBUG: '-all',
      WINEDLLOVERRIDES: overrides,
    };
  }

  /** Programs run in `directory`. Wine needs 700 MB there. */
  static async open(directory: string): Promise<Wine> {
    const wine = new Wine(directory, await runtime('node22-windows'));
    // Node.js refuses Windows 7, which Wine 8 pretends to be.
    await succeed('wine', ['winecfg', '-v', 'win10'], { environment: wine.#environment });
    return wine;
  }

  /** Starts Node.js with these arguments. */
  start(args: readonly string[]): WindowsProcess {
    this.#started += 1;
    // Under Wine, Node.js cannot write to a pipe of Linux.
    const outputFile = join(this.#directory, `output-${this.#started}.txt`);
    const output = openSync(outputFile, 'a');
    const child = spawn('wine', [this.#node, ...args], {
      cwd: this.#directory,
      env: { ...process.env, ...this.#environment },
      stdio: ['ignore', output, output],
    });
    closeSync(output);
    endWithTests(child);
    return new WindowsProcess(child, outputFile);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Both concern only this prefix. The first fails if no process is left.
    await runCommand('wineserver', ['--kill'], { environment: this.#environment });
    await succeed('wineserver', ['--wait'], { environment: this.#environment });
  }
}

export class WindowsProcess {
  readonly #child: ChildProcess;
  readonly #outputFile: string;
  readonly #ended: Promise<unknown>;

  constructor(child: ChildProcess, outputFile: string) {
    this.#child = child;
    this.#outputFile = outputFile;
    this.#ended = once(child, 'exit');
  }

  /** Standard output and standard error so far. */
  get output(): string {
    return readFileSync(this.#outputFile, 'utf8');
  }

  /** Waits until the output matches. Rejects if the process ends first. */
  async sees(pattern: RegExp): Promise<void> {
    await eventually(`the output has ${pattern}`, () => {
      const hasEnded = this.#child.exitCode !== null;
      if (hasEnded && !pattern.test(this.output))
        throw new HopelessError(`no ${pattern} in:\n${this.output}`);
      assert.match(this.output, pattern);
    });
  }

  /** Wine turns SIGINT into the event that a console sends. */
  pressCtrlC(): void {
    this.#child.kill('SIGINT');
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#ended;
  }

  /** Waits for the end, which must have this exit code. Resolves to the output. */
  async ends(code = 0): Promise<string> {
    await this.#ended;
    assert.equal(this.#child.exitCode, code, this.output);
    return this.output;
  }
}
