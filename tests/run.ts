// Runs a suite of tests, for the npm scripts: their shell may be that of Windows. A further argument that begins with a hyphen
// goes to `node --test`, and any other selects the files that have it in their path.
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { buildCommand } from './runner/built-command.ts';
import { fileTimes } from './runner/file-times.ts';
import { groupsOf } from './runner/groups.ts';
import { selectFiles } from './runner/selection.ts';
import { writeGroups } from './runner/shared-process.ts';
import { suites } from './runner/suites.ts';

const root = join(import.meta.dirname, '..');
const [name = '', ...words] = process.argv.slice(2);
const suite = suites[name];
if (suite === undefined) throw new Error(`name one of the suites ${Object.keys(suites).join(', ')}`);
const moreFlags = words.filter((word) => word.startsWith('-'));
const texts = words.filter((word) => !word.startsWith('-'));
const { files, omissions } = selectFiles(name, texts, root);
if (files.length === 0) {
  console.error(
    [`No file of the suite ${name} has ${texts.join(' or ')} in its path.`, ...omissions].join('\n'),
  );
  process.exit(1);
}

// Each run has directories of its own, because several may share a checkout. The command must find the installed packages.
const cache = join(root, 'node_modules/.cache');
mkdirSync(cache, { recursive: true });
const buildDirectory = mkdtempSync(join(cache, `${name}-tests-`));
// Containers run the command as another user.
chmodSync(buildDirectory, 0o755);
const directory = mkdtempSync(join(tmpdir(), 'quorate-groups-'));
// The tests get the signal too, and this process then removes the directories.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
process.on('exit', () => {
  for (const each of [buildDirectory, directory]) rmSync(each, { recursive: true, force: true });
});
const command = await buildCommand(buildDirectory);

const flags = [
  '--conditions=quorate-source',
  // With a larger young generation, the tests spend less time on collecting garbage.
  '--min-semi-space-size=32',
  '--test',
  '--test-reporter=spec',
  `--test-timeout=${suite.timeoutMinutes * 60_000}`,
  `--test-concurrency=${suite.concurrency}`,
  `--test-shard=${process.env['QUORATE_TEST_PART'] ?? '1/1'}`,
  ...moreFlags,
];
// A pattern does not find the tests of a file that is loaded late.
const hasPattern = moreFlags.some((flag) => flag.startsWith('--test-name-pattern'));
const entries = hasPattern
  ? ['--import=./tests/runner/property-seed.ts', ...files]
  : writeGroups(groupsOf(files), directory);
const { status, error } = spawnSync(process.execPath, [...flags, ...entries], {
  cwd: root,
  env: {
    ...process.env,
    ...suite.variables,
    NODE_COMPILE_CACHE: join(cache, 'quorate'),
    QUORATE_TEST_COMMAND: command,
    QUORATE_TEST_PACKED: join(buildDirectory, 'packed'),
  },
  stdio: 'inherit',
});
if (error !== undefined) throw error;
if (!hasPattern) {
  const times = fileTimes(directory);
  const record = join(cache, `${name}-times.txt`);
  writeFileSync(record, `${times.join('\n')}\n`);
  const cpuSeconds = Math.round(times.reduce((sum, line) => sum + Number.parseFloat(line), 0));
  console.log(
    `\nThe files took ${cpuSeconds} s of CPU. ${relative(root, record)} has all; these took the most:`,
  );
  console.log(times.slice(0, 15).join('\n'));
}
for (const line of omissions) console.log(line);
process.exitCode = status ?? 1;
