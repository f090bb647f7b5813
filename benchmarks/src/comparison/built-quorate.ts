import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, symlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { quorateSystem } from '@quorate/bench';
import { UsageError } from '../options.ts';
import type { ComparedSystem, Run, Workspace } from './deployment.ts';
import { profilerFlag } from './profiles.ts';

export const thisCheckout = join(import.meta.dirname, '../../..');
const execute = promisify(execFile);

/**
 * Builds Quorate as users install it. Its sources would need more memory, and more CPU at the start. `version` is the
 * directory of a checkout, or a commit of this repository. `flags` are for all members.
 */
export async function buildQuorate(
  run: Run,
  version: string,
  flags: readonly string[] = [],
): Promise<ComparedSystem> {
  const { replication, engine, profile } = run.settings;
  const checkout = await checkoutOf(version, run);
  const command = await buildCheckout(checkout, run);
  const args = [...(profile === undefined ? [] : [profilerFlag]), command];
  const system = quorateSystem({ quorate: { file: process.execPath, args }, replication, engine, flags });
  const clientModule = pathToFileURL(join(checkout, 'packages/client/src/index.ts')).href;
  const commandUrl = pathToFileURL(command).href;
  return {
    ...system,
    clientModule,
    commandUrl,
    ...(version !== thisCheckout && { name: `quorate ${version}` }),
  };
}

/** Resolves to the directory of `version`, which is a checkout or a commit of this repository. */
export async function checkoutOf(version: string, run: Workspace): Promise<string> {
  return existsSync(join(version, 'packages/cli')) ? resolve(version) : installCommit(version, run);
}

/** Resolves to the file of the command. */
export async function buildCheckout(checkout: string, run: Workspace): Promise<string> {
  const { signal } = run;
  const builder = join(checkout, 'tests/runner/built-command.ts');
  const directory = await mkdtemp(join(run.directory, 'build-'));
  const script = 'import(process.argv[1]).then(({ buildCommand }) => buildCommand(process.argv[2]))';
  await execute(process.execPath, ['--eval', script, pathToFileURL(builder).href, directory], { signal });
  await symlink(join(checkout, 'node_modules'), join(directory, 'node_modules'), 'junction'); // For lmdb.
  return join(directory, 'bin/quorate.js');
}

/** Unpacks a commit with its own dependencies. Resolves to the directory. */
async function installCommit(commit: string, run: Workspace): Promise<string> {
  const { signal } = run;
  const directory = await mkdtemp(join(run.directory, 'commit-'));
  const archive = `${directory}.tar`;
  try {
    await execute('git', ['archive', '--output', archive, '--end-of-options', commit], {
      cwd: thisCheckout,
      signal,
    });
  } catch (cause) {
    throw new UsageError(`${commit} is neither a checkout of Quorate nor a commit of this clone`, { cause });
  }
  await execute('tar', ['-xf', archive], { cwd: directory, signal });
  await execute('npm', ['ci', '--ignore-scripts', '--prefer-offline', '--no-audit'], {
    cwd: directory,
    signal,
  });
  return directory;
}
