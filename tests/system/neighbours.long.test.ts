/**
 * The installed package beside the tools that replace Node.js's sockets, files, timers or module loader. Some of them ask cloud
 * metadata addresses by default, so they are installed without their scripts, and run only in a namespace without a network.
 */
import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { openMember } from 'quorate';
import { installInto, packPackage } from './harness/installed-package.ts';
import { type IsolatedResult, missingLoopbackOnly, runWithLoopbackOnly } from './harness/loopback-only.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { packageManagers, pinnedTools, type Tool, tools } from './neighbours/tools.ts';

const directory = await TemporaryDirectory.create();
const at = (...path: string[]): string => join(directory.path, ...path);
after(() => directory[Symbol.asyncDispose]());

const modes = {
  'shared, on a thread': { shared: true, thread: true },
  alone: {},
  shared: { shared: true },
};

/** The engine encodes a snapshot on a thread from 50,000 records on, and reads ahead on a thread from 16 MiB on. */
const oldKeys = 50_000;
const valueBytes = 340;

async function prepareStore(): Promise<void> {
  await using member = await openMember({ dataDir: at('large') });
  const keys = Array.from({ length: oldKeys }, (_, index) => `old/${index}`);
  const entries = keys.map((key) => [key, key.padEnd(valueBytes)] as const);
  await member.client.putMany(entries, { chunked: true, timeoutMs: 600_000 });
}

async function install(): Promise<void> {
  await rename(await packPackage(directory.path), at('quorate.tgz'));
  await installInto(at('npm'), ['--ignore-scripts', at('quorate.tgz'), ...pinnedTools]);
  for (const { project = 'npm', files } of tools) {
    await mkdir(at(project), { recursive: true });
    await cp(join(import.meta.dirname, 'neighbours/scenario.mjs'), at(project, 'scenario.mjs'));
    for (const [name, text] of Object.entries(files)) await writeFile(at(project, name), text);
  }
  for (const manager of packageManagers) {
    // The last word is `start`.
    await run({ ...manager, command: [...manager.command.slice(0, -1), 'install'] });
  }
}

/** What `NODE_DEBUG=worker` prints. Two of its messages contain a whole script. */
const threadLog =
  /^WORKER \d+: (?:\[\d+\] (?:create new worker|starts worker script)[^]*?(?:isInternal:|at cwd =))?.*\n/gm;

/** Runs the tool's command, which must end by itself with status 0. */
async function run(tool: Tool, variables: Record<string, string> = {}): Promise<IsolatedResult> {
  const environment = {
    HOME: at('home'),
    TMPDIR: directory.path,
    NODE_COMPILE_CACHE: at('compiled'),
    ...tool.environment,
    ...variables,
  };
  const result = await runWithLoopbackOnly(tool.command, at(tool.project ?? 'npm'), environment);
  assert.equal(result.code, 0, result.stdout + result.stderr.replaceAll(threadLog, ''));
  return result;
}

/** A piece of each thread's script. With `NODE_DEBUG=worker`, Node.js prints the script of every thread, even of a nested one. */
const threadScripts = {
  member: 'member-thread.js',
  checkpoints: 'wal_checkpoint(PASSIVE)',
  'read-ahead': 'group_concat(',
  snapshot: 'function mayContinue(',
};

describe('a large store is opened, written, backed up, taken over and closed', {
  skip: missingLoopbackOnly(),
  concurrency: 2,
}, () => {
  before(async () => {
    await prepareStore();
    await install();
  });

  for (const [modeName, mode] of Object.entries(modes)) {
    for (const tool of tools) {
      test(`beside ${tool.name}: ${modeName}`, async () => {
        const folder = await mkdtemp(at('store-'));
        await cp(at('large'), join(folder, 'data'), { recursive: true });
        const { stdout, stderr, collected } = await run(tool, {
          STORE_MODE: JSON.stringify(mode),
          STORE_FOLDER: folder,
          OLD_KEYS: String(oldKeys),
          NODE_DEBUG: 'worker',
        });
        assert.match(stdout, /^the scenario is complete$/m);
        const started = Object.entries(threadScripts).map(([name, piece]) => [name, stderr.includes(piece)]);
        assert.deepEqual(Object.fromEntries(started), {
          member: 'thread' in mode,
          checkpoints: true,
          'read-ahead': true,
          snapshot: availableParallelism() > 1,
        });
        const { exported } = tool;
        if (exported !== undefined)
          assert.ok(
            collected.some((request) => exported.test(request)),
            `the collector got no ${String(exported)}`,
          );
        await rm(folder, { recursive: true });
      });
    }
  }
});
