import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { glob, mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type CommandOptions, type CommandResult, runCommand, succeed } from './command.ts';
import { exclusively } from './exclusively.ts';

const repository = join(import.meta.dirname, '../../..');
const cache = join(repository, 'node_modules/.cache/releases');

/** The commits of the releases that clusters may still run, each with the highest cluster version that it understands. */
const releases = [
  { name: '0.1.0', commit: '1acc47b', version: 1 },
  { name: '0.1.0', commit: '00a41cdf', version: 2 },
  { name: '0.2.0', commit: '79b69e67', version: 3 },
  { name: '0.3.0', commit: 'b32d652b', version: 4 },
  { name: '0.4.0', commit: 'a1962ada', version: 5 },
  { name: '0.5.0', commit: '7efad291', version: 6 },
  { name: '0.6.0', commit: '95920a2f', version: 6 },
  { name: '0.7.0', commit: '919551ce', version: 6 },
  { name: '0.8.0', commit: 'fe71e518', version: 6 },
  { name: '0.9.0', commit: '730d4367', version: 6 },
  { name: '1.0.0', commit: 'c562569a', version: 6 },
  { name: '1.1.0', commit: 'e526807e', version: 6 },
  { name: '2.0.0', commit: '163389ee', version: 7 },
] as const;

/** The commit of the latest release. */
export const latestRelease: string = releases.at(-1)?.commit ?? '';

const choice = process.env['QUORATE_TEST_RELEASES'];
const chosen = <Each>(list: readonly Each[]): Each[] =>
  list.slice(choice === 'latest' ? -1 : 0, choice === 'older' ? -1 : undefined);

/** Those that the tests take: all, or by `QUORATE_TEST_RELEASES` only the `latest` one, or only the `older` ones. */
export const earlierReleases = chosen(releases);

/** The same choice among the releases 1.x, whose clusters are upgraded through 2.0.0, or with all members stopped. */
export const releasesOf1x = chosen(releases.filter(({ name }) => name.startsWith('1.')));

/** Those of `earlierReleases` that can run beside today's. */
export const rollingReleases = earlierReleases.filter(({ name }) => !/^[01]\./.test(name));

/** A value for `skip` of a test that needs a release: false if git has its commit, else a reason. */
export function missingRelease(commit: string): string | false {
  const { status } = spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: repository });
  return status === 0
    ? false
    : `the git history lacks the release ${commit}; run "git fetch --unshallow" in a clone`;
}

/** A release from the git history, with the dependencies of its own lock file. */
export class Release {
  /** The value for `MemberProcess.command`. */
  readonly command: readonly [string, ...string[]];
  readonly #directory: string;

  private constructor(directory: string) {
    this.#directory = directory;
    this.command = [
      process.execPath,
      '--conditions=quorate-source',
      join(directory, 'packages/cli/src/main.js'),
    ];
  }

  /** The first call for a commit installs it into `node_modules/.cache`. */
  static async of(commit: string): Promise<Release> {
    const { stdout } = await succeed('git', ['rev-parse', '--verify', `${commit}^{commit}`]);
    const hash = stdout.trim();
    const directory = join(cache, hash);
    await exclusively(`release-${hash}`, async () => {
      if (!existsSync(directory)) await install(hash, directory);
    });
    return new Release(directory);
  }

  /** Runs its `quorate` with these arguments. Resolves when that has ended. */
  async quorate(args: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
    const [program, ...first] = this.command;
    return runCommand(program, [...first, ...args], options);
  }

  /** Imports one of its packages, such as `kv`. `entry` is a path below its `src`, without the extension. */
  async import<Exports>(name: string, entry = 'index'): Promise<Exports> {
    return import(pathToFileURL(join(this.#directory, 'packages', name, `src/${entry}.js`)).href);
  }

  /** Imports what its package `quorate` exports. */
  async library(): Promise<typeof import('quorate')> {
    const hasOwnPackage = existsSync(join(this.#directory, 'packages/embedded'));
    return hasOwnPackage ? this.import('embedded') : this.import('cli', 'embedded/index');
  }
}

async function install(hash: string, directory: string): Promise<void> {
  const draft = `${directory}.draft`;
  await rm(draft, { recursive: true, force: true });
  await mkdir(draft, { recursive: true });
  const archive = `--output=${join(draft, 'sources.tar')}`;
  const paths = ['package.json', 'package-lock.json', 'packages', ':!*.test.ts'];
  await succeed('git', ['archive', archive, hash, ...paths]);
  await succeed('tar', ['-xf', 'sources.tar'], { directory: draft });
  await rm(join(draft, 'sources.tar'));
  const options = ['--omit=dev', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
  await succeed('npm', ['ci', '--prefix=.', ...options], { directory: draft });
  await stripTypes(draft);
  await rename(draft, directory);
}

/** Node.js runs no TypeScript below `node_modules`. So each source gets a JavaScript file, to which all paths then lead. */
async function stripTypes(directory: string): Promise<void> {
  for await (const file of glob('packages/*/{package.json,src/**/*.ts}', { cwd: directory })) {
    const text = await readFile(join(directory, file), 'utf8');
    const code = file.endsWith('.ts') ? stripTypeScriptTypes(text) : text;
    await writeFile(join(directory, file.replace(/\.ts$/, '.js')), code.replaceAll(/\.ts(?=['"])/g, '.js'));
  }
}
