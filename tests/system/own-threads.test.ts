/** What the threads of an embedded member take over from the program's process. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { succeed } from './harness/command.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

/** Writes until the engine starts a thread, and then starts the member's. Prints the sizes of their code ranges. */
const program = `import { openMember } from '${import.meta.resolve('quorate')}';

const sizes = new Set();
process.on('worker', (worker) => sizes.add(worker.resourceLimits.codeRangeSizeMb));
for (const thread of [false, true]) {
  await using member = await openMember({ dataDir: 'data', shared: true, thread });
  do await member.client.put('large', Buffer.alloc(100_000), { timeoutMs: 120_000 });
  while (sizes.size === 0);
}
console.log([...sizes].join());
`;

test("no thread runs the program's preloads, and each reserves little memory for code", async () => {
  await using directory = await TemporaryDirectory.create();
  const at = (name: string): string => join(directory.path, name);
  const names = ['a b.cjs', 'imported.mjs', 'loader.mjs', 'required.cjs', 'variable.mjs'];
  for (const name of names) {
    await writeFile(at(name), `process.getBuiltinModule('node:fs').appendFileSync('runs', '${name}\\n');`);
  }
  await writeFile(at('program.mjs'), program);
  const flags = ['-r', './required.cjs', '--import=./imported.mjs', '--loader', './loader.mjs'];
  // Node.js refuses these two in a thread.
  const forProcess = ['--max-old-space-size=512', '--title=program'];
  const variable = `--require "./a b.cjs" --import ${pathToFileURL(at('variable.mjs')).href} -C quorate-source`;
  const run = async (script: string): Promise<{ stdout: string; runs: string[] }> => {
    await writeFile(at('runs'), '');
    const options = { directory: directory.path, environment: { NODE_OPTIONS: variable } };
    const { stdout } = await succeed(process.execPath, [...flags, ...forProcess, script], options);
    return { stdout, runs: (await readFile(at('runs'), 'utf8')).trim().split('\n').toSorted() };
  };
  // The thread on which Node.js runs a loader has some of the preloads too.
  await writeFile(at('empty.mjs'), '');
  const { runs } = await run('empty.mjs');
  assert.deepEqual([...new Set(runs)], names);
  assert.deepEqual(await run('program.mjs'), { stdout: '16,64\n', runs });
});
