import assert from 'node:assert/strict';
import { delimiter, dirname, join } from 'node:path';
import { RunningCommand } from '../../compatibility/harness/running-command.ts';
import { codeBlockWith } from './code-blocks.ts';
import { type CommandResult, commandFile, runCommand } from './command.ts';

const root = join(import.meta.dirname, '../../..');

/**
 * A guide that a test follows. `every-block.test.ts` reads from the tests which blocks they take, so give `block` and
 * `blocks` plain literals, and name the page before them.
 */
export class Guide {
  readonly #page: string;
  readonly #directory: string;
  readonly #ports: Readonly<Record<string, number>>;
  readonly #environment = {
    // Only the build of a suite has `quorate` beside its script. Without a suite, npm's link leads to the sources.
    PATH: [dirname(commandFile), join(root, 'node_modules/.bin'), process.env['PATH']].join(delimiter),
    // As under npx, the hints of the build then say `npx quorate`, like those of the sources.
    npm_command: 'exec',
    QUORATE_ENDPOINTS: '',
  };

  /** `ports` replaces those of the page, which may be in use. The commands run in `directory`. */
  constructor(page: string, directory = root, ports: Readonly<Record<string, number>> = {}) {
    this.#page = page;
    this.#directory = directory;
    this.#ports = ports;
  }

  /** The code of the one block that contains `text`. */
  block(text: string): string {
    const { code } = codeBlockWith(this.#page, text);
    return code.replace(/\b\d{4,5}\b/g, (number) => String(this.#ports[number] ?? number));
  }

  blocks<Texts extends readonly string[]>(...texts: Texts): { [Index in keyof Texts]: string } {
    return texts.map((text) => this.block(text)) as { [Index in keyof Texts]: string };
  }

  /** Where `quorate` looks for members if a command does not say it. */
  useEndpoint(endpoint: string): void {
    this.#environment.QUORATE_ENDPOINTS = endpoint;
  }

  /** Runs a command that ends by itself. */
  async run(command: string): Promise<CommandResult> {
    const options = { directory: this.#directory, environment: this.#environment };
    // With this variable, Node.js would run no tests.
    const script = `unset NODE_TEST_CONTEXT\n${command}`;
    return runCommand('bash', ['-euo', 'pipefail', '-c', script], options);
  }

  /** Runs a command that must succeed, and returns its output. */
  async succeeds(command: string): Promise<string> {
    const { code, stdout, stderr } = await this.run(command);
    assert.equal(code, 0, `${command}\n${stdout}${stderr}`);
    return stdout;
  }

  /** Starts a command that goes on until the result is disposed of. */
  start(command: string): RunningCommand {
    return new RunningCommand(
      'bash',
      ['-c', `cd '${this.#directory}' && exec ${command}`],
      this.#environment,
    );
  }
}
