import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { RunningCommand } from '../../compatibility/harness/running-command.ts';
import { type CommandResult, runCommand } from './command.ts';

const root = join(import.meta.dirname, '../../..');

/** A guide that a test follows: its blocks marked `sh` are what readers type. */
export class Guide {
  /** In the order of the page. */
  readonly commands: readonly string[];
  /** The programs of the page, which begin with an import. */
  readonly programs: readonly string[];
  readonly #text: string;
  readonly #directory: string;
  readonly #environment = {
    PATH: [join(root, 'node_modules/.bin'), process.env['PATH']].join(delimiter),
    QUORATE_ENDPOINTS: '',
  };

  private constructor(text: string, directory: string) {
    this.commands = blocksOf(text, 'sh');
    this.programs = blocksOf(text, 'ts').filter((block) => block.startsWith('import '));
    this.#text = text;
    this.#directory = directory;
  }

  /** `ports` replaces those of the page, which may be in use. The commands run in `directory`. */
  static async open(
    page: string,
    directory: string,
    ports: Readonly<Record<string, number>>,
  ): Promise<Guide> {
    const text = await readFile(join(root, page), 'utf8');
    const withFreePorts = text.replace(/\b\d{4,5}\b/g, (number) => String(ports[number] ?? number));
    return new Guide(withFreePorts, directory);
  }

  /** The blocks marked `js` between a heading and the next one. */
  scriptsUnder(heading: string): readonly string[] {
    const section = this.#text.split(/^#{2,} /m).find((each) => each.startsWith(`${heading}\n`));
    assert.ok(section !== undefined, `the page has no heading "${heading}"`);
    return blocksOf(section, 'js');
  }

  /** Where `quorate` looks for members if a command does not say it. */
  useEndpoint(endpoint: string): void {
    this.#environment.QUORATE_ENDPOINTS = endpoint;
  }

  /** Runs a command that ends by itself. */
  async run(command: string | undefined): Promise<CommandResult> {
    assert.ok(command !== undefined, 'the page has fewer commands');
    const options = { directory: this.#directory, environment: this.#environment };
    // With this variable, Node.js would run no tests.
    const script = `unset NODE_TEST_CONTEXT\n${command}`;
    return runCommand('bash', ['-euo', 'pipefail', '-c', script], options);
  }

  /** Runs a command that must succeed, and returns its output. */
  async succeeds(command: string | undefined): Promise<string> {
    const { code, stdout, stderr } = await this.run(command);
    assert.equal(code, 0, `${command}\n${stdout}${stderr}`);
    return stdout;
  }

  /** Starts a command that goes on until the result is disposed of. */
  start(command: string | undefined): RunningCommand {
    assert.ok(command !== undefined, 'the page has fewer commands');
    return new RunningCommand(
      'bash',
      ['-c', `cd '${this.#directory}' && exec ${command}`],
      this.#environment,
    );
  }
}

function blocksOf(text: string, language: string): string[] {
  const blocks = text.matchAll(new RegExp(`^ *\`\`\`${language}\\n(.*?)^ *\`\`\`$`, 'gms'));
  return [...blocks].map(([, block = '']) => block);
}
