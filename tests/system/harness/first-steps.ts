import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { succeed } from './command.ts';
import { deadLinks } from './dead-links.ts';
import { freePortRange } from './free-ports.ts';
import type { InstalledPackage } from './installed-package.ts';
import { type Runtime, runtime } from './runtimes.ts';
import { checkTwoCounters, withLongTimeout } from './shared-counter.ts';
import { UpProcess } from './up-process.ts';

/** The Node.js versions on which an installation must work as it is. */
export const supportedRuntimes = ['node22', 'node24.0', 'node26'] as const;

const unsharedProgram = `import { openMember } from 'quorate';

const member = await openMember({ dataDir: 'hello-data' });
await member.client.put('greeting', 'hello', { timeoutMs: 120_000 });
console.log((await member.client.get('greeting', { timeoutMs: 120_000 }))?.text());
await member.close();
`;

/** What a new user does with an installed package, by two blocks of the README. */
export class FirstSteps {
  readonly #commands: string;
  readonly #example: string;

  constructor([commands, example]: readonly [commands: string, example: string]) {
    this.#commands = commands;
    this.#example = example;
  }

  /** Starts `quorate up`, and types the README's commands for a second terminal, with this Node.js first in PATH. Resolves to what `up` printed. */
  async followReadme({ project, command }: InstalledPackage, name: Runtime): Promise<string> {
    const node = await runtime(name);
    const here = join(project, name);
    await mkdir(here);
    await using up = new UpProcess(join(here, 'quorate-data'), await freePortRange(6), 3, [node, command]);
    const [, leader] = await up.says(/Ready: (m\d) leads/);
    const [, pid = ''] = await up.says(new RegExp(`^  ${leader} .* (\\d+)$`, 'm'));
    const script = this.#commands.replace('PID', pid).replaceAll('npx quorate', '$& --timeout=120s');
    const environment = { PATH: [dirname(node), process.env['PATH']].join(delimiter) };
    const { stdout, stderr } = await succeed('bash', ['-ec', script], { directory: here, environment });
    assert.match(stdout, /hello$/);
    assert.doesNotMatch(stderr, /quorate:|Warning/);
    await up.says(new RegExp(`${leader} has ended: killed by SIGKILL`));
    assert.equal(await up.interrupt(), 0);
    return up.output;
  }

  /** Runs the README's example of a shared store in two processes, and kills the host. */
  async shareStore({ project }: InstalledPackage, name: Runtime): Promise<void> {
    const here = join(project, `${name}-shared`);
    await mkdir(here);
    await writeFile(join(here, 'count.mjs'), withLongTimeout(this.#example));
    await checkTwoCounters(here, [await runtime(name), 'count.mjs']);
  }

  /** Runs a program with an unshared member. Resolves to its output. */
  async runExample({ project }: InstalledPackage, name: Runtime): Promise<string> {
    const here = join(project, `${name}-example`);
    await mkdir(here);
    await writeFile(join(here, 'example.mjs'), unsharedProgram);
    return (await succeed(await runtime(name), ['example.mjs'], { directory: here })).stdout;
  }
}

/** Checks that the manual is there, and that its links work. */
export async function checkManual(project: string): Promise<void> {
  const installed = join(project, 'node_modules/quorate');
  assert.match(
    await readFile(join(installed, 'README.md'), 'utf8'),
    /\]\(docs\/getting-started\/install\.md\)/,
  );
  assert.deepEqual(deadLinks(installed), []);
}

export async function checkConsole({ project, command }: InstalledPackage): Promise<void> {
  const port = await freePortRange(2);
  await using up = new UpProcess(join(project, 'one'), port, 1, [process.execPath, command]);
  await up.says(/Ready: /);
  assert.match(await (await fetch(`http://127.0.0.1:${port}/console/`)).text(), /console\.js/);
  assert.equal((await fetch(`http://127.0.0.1:${port}/console/console.js`)).status, 200);
}
