/** Follows the README from top to bottom as a new user would: in a fresh clone, and then in a new project. */
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { test } from 'node:test';
import rootManifest from '../../package.json' with { type: 'json' };
import { RunningCommand } from '../compatibility/harness/running-command.ts';
import { cloneOfCheckout } from './harness/clone.ts';
import { codeBlocksOf } from './harness/code-blocks.ts';
import { succeed } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePortRange, freePorts } from './harness/free-ports.ts';
import { runtime } from './harness/runtimes.ts';
import { checkTwoCounters, withLongTimeout } from './harness/shared-counter.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const isShort = process.env['QUORATE_TEST_SHORT'] !== undefined;
const timeoutMs = 1_200_000;

/** Gives the blocks of a page in their order, each with the directory that the page has last named before it. */
class Reader {
  readonly unread;
  readonly #places;

  constructor(page: string, places: { clone: string; project: string }) {
    this.unread = [...codeBlocksOf(page)];
    this.#places = places;
  }

  block(text: string) {
    const { code, line, textBefore } = this.unread.shift() ?? assert.fail(`no block is left for "${text}"`);
    assert(code.includes(text), `the next block, in line ${line}, lacks "${text}"`);
    const place = [...textBefore.matchAll(/\bin (?:a|the|your) (clone|project)\b/gi)].at(-1)?.[1];
    assert(place !== undefined, `the page names no place for the block in line ${line}`);
    const command = /run `([^`]*)`:\s*$/.exec(textBefore)?.[1];
    return { code, command, directory: this.#places[place] };
  }
}

async function run(directory: string, script: string): Promise<string> {
  return (await succeed('bash', ['-ec', script], { directory, timeoutMs })).stdout;
}

function start(directory: string, command: string): RunningCommand {
  return new RunningCommand('bash', ['-c', `cd "$0" && exec ${command}`, directory]);
}

/** Saves a program under the name in its first line. */
async function save(directory: string, code: string): Promise<void> {
  await writeFile(join(directory, /^\/\/ (\S+)\n/.exec(code)[1]), code);
}

const withoutComments = (code: string): string => code.replaceAll(/ +#.*/g, '').trim();

/** Removes what npm and the suite have added to the environment, so that only the machine's own Node.js is left. */
function useNewTerminal(home: string): void {
  for (const name of Object.keys(process.env))
    if (/^(QUORATE_|NODE_(TEST|COMPILE)_|npm_(?!config_)|npm_config_local_prefix)/.test(name))
      delete process.env[name];
  const paths = process.env['PATH'].split(delimiter).filter((path) => !path.includes('node_modules'));
  Object.assign(process.env, { PATH: paths.join(delimiter), XDG_CACHE_HOME: home, XDG_STATE_HOME: home });
}

/** Like Ctrl-C, this reaches a whole process group. npm's shell would not pass a signal on. */
function interrupt(group: number): void {
  try {
    process.kill(-group, 'SIGINT');
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}

async function killLeader(starting, commands): Promise<void> {
  const up = start(
    starting.directory,
    `setsid ${withoutComments(starting.code)} -- --base-port=${await freePortRange(6)}`,
  );
  const stop = (): void => interrupt(up.pid);
  process.once('exit', stop);
  try {
    await up.prints(/Ready: m\d leads/);
    const [, leader] = /Ready: (m\d) leads/.exec(up.output);
    const [, pid] = new RegExp(`^  ${leader} .* (\\d+)$`, 'm').exec(up.output);
    const script = commands.code.replace('PID', pid).replaceAll('npx quorate', '$& --timeout=120s');
    assert.equal((await run(commands.directory, script)).match(/hello/g)?.length, 2);
    await up.prints(new RegExp(`${leader} has ended: killed by SIGKILL`));
  } finally {
    process.off('exit', stop);
    stop();
  }
  await up.prints(/stopped\n/);
}

async function countInThreeProcesses(program, command): Promise<void> {
  const ports = await freePorts(3);
  await save(
    program.directory,
    program.code.replaceAll(/:700(\d)/g, (_, number) => `:${ports[number - 1]}`),
  );
  await using stack = new AsyncDisposableStack();
  const processes = ['a', 'b', 'c'].map((name) =>
    stack.use(start(command.directory, withoutComments(command.code).replace(/a$/, name))),
  );
  const counterAmong = async (candidates) =>
    eventually('a process counts', () => {
      const outputs = candidates.map(({ output }) => output).join('\n');
      return candidates.find(({ output }) => /counts \d+/.test(output)) ?? assert.fail(outputs);
    });
  const leader = await counterAmong(processes);
  await leader[Symbol.asyncDispose]();
  await counterAmong(processes.filter((each) => each !== leader));
}

test("the README's commands work in their order, in the places that it names", async () => {
  await using home = await TemporaryDirectory.create();
  const oldestNode = await runtime('node22');
  const clone = await cloneOfCheckout(join(home.path, 'clone'));
  const project = join(home.path, 'project');
  await mkdir(project);
  await writeFile(join(project, 'package.json'), '{ "private": true }');
  useNewTerminal(home.path);
  const page = new Reader('README.md', { clone, project });

  await killLeader(page.block('the first run installs'), page.block('kill -9 PID'));

  // Other stages of CI run all of these tests, so a short run takes only a few.
  const tests = page.block('npm run scenarios');
  const few = tests.code.replace('npm test', '$& -- raft/src/log').replace('scenarios', '$& -- leader');
  assert.match(
    await run(tests.directory, isShort ? few : tests.code),
    /pass [1-9][^]*\n[1-9]\d* passed, 0 failed/,
  );

  // From here on, the page asks for a newer Node.js than a clone does.
  process.env['PATH'] = [dirname(oldestNode), process.env['PATH']].join(delimiter);
  const install = page.block('npm pack');
  await run(
    install.directory,
    install.code.replaceAll('/path/to/clone', clone).replace('VERSION', rootManifest.version),
  );

  const count = page.block('// count.mjs');
  await save(count.directory, withLongTimeout(count.code));
  await checkTwoCounters(count.directory, count.command.split(' '));
  await using again = start(count.directory, count.command);
  await again.prints(/^hello\n/m);
  await again.stop();

  await countInThreeProcesses(page.block('// service.mts'), page.block('node service.mts'));

  const failover = page.block('// failover.test.mts');
  await save(failover.directory, failover.code);
  assert.match(await run(failover.directory, failover.command), /pass 1\n/);
  assert.deepEqual(page.unread, []);
});
