import { existsSync } from 'node:fs';
import { cp, mkdir, readdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { succeed } from './command.ts';
import { exclusively } from './exclusively.ts';

export type InstalledPackage = {
  /** The project that has installed it. Programs in this directory can import `quorate`. */
  readonly project: string;
  /** The script of the command, for any Node.js. */
  readonly command: string;
};

/** Runs `work` on dist/, which no other test builds meanwhile. */
export function withDist<Result>(work: () => Promise<Result>): Promise<Result> {
  return exclusively('dist', work);
}

/**
 * Builds the package `quorate`, and packs it into `directory`. Resolves to the path of the file. A suite packs only once, and
 * each test gets a copy.
 */
export async function packPackage(directory: string): Promise<string> {
  const shared = process.env['QUORATE_TEST_PACKED'];
  if (shared === undefined) return join(directory, await withDist(() => packInto(directory)));
  if (!existsSync(shared)) {
    await withDist(async () => {
      if (existsSync(shared)) return;
      await packInto(`${shared}.draft`);
      await rename(`${shared}.draft`, shared);
    });
  }
  const [name = ''] = await readdir(shared);
  await cp(join(shared, name), join(directory, name));
  return join(directory, name);
}

/** Resolves to the name of the file. */
async function packInto(directory: string): Promise<string> {
  await mkdir(directory, { recursive: true });
  const { stdout } = await succeed('npm', ['pack', '--silent', `--pack-destination=${directory}`]);
  return stdout.trim();
}

/** Makes an empty project in `project`, and installs there what `args` of `npm install` name. */
export async function installInto(project: string, args: readonly string[]): Promise<InstalledPackage> {
  await mkdir(project, { recursive: true });
  await writeFile(join(project, 'package.json'), '{ "private": true }');
  const options = { directory: project, timeoutMs: 1_200_000 };
  await succeed('npm', ['install', '--prefer-offline', '--no-audit', ...args], options);
  return { project, command: join(project, 'node_modules/quorate/bin/quorate.js') };
}

/** Packs the package `quorate`, and installs it in a new project in `project`. */
export async function installPackage(project: string): Promise<InstalledPackage> {
  return installInto(project, [await packPackage(project)]);
}
