// Runs the tests of earlier releases against today's sources. See "The tests of earlier releases" in CONTRIBUTING.md.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { run } from 'node:test';
import { inspect, parseArgs } from 'node:util';
import { buildCommand } from '../runner/built-command.ts';
import { missingRelease } from '../system/harness/releases.ts';
import { acceptedDifferences } from './accepted.ts';
import { amend } from './difference.ts';
import { isUnchanged, publicNames, relocate, testPaths, usesPublicEntrance } from './released-file.ts';
import { type FileResult, judge, type TestResult } from './verdict.ts';

const usage = `Usage: npm run test:released -- [--latest] [--unchanged] [--skip PATTERN] [--list] [TEXT...]

  TEXT            runs only the files whose release and path, as in "0.2.0 packages/cli/src/...", contain a TEXT
  --latest        runs only the files of the latest release
  --unchanged     also runs the files that are still the same today
  --skip PATTERN  skips the tests whose names match the regular expression
  --list          names the files that would run and those that are left out`;

const root = join(import.meta.dirname, '../..');
/** The files wait for most of their time. */
const concurrentFiles = 3;
/** A test that differs may wait for ever, and the run waits this long for it. */
const testTimeoutMs = 60_000;
const longTestTimeoutMs = 600_000;

/** Why a file is left out. */
const omissions = {
  internal: 'test only internals',
  unchanged: 'are still the same today, so .ci/run runs them',
} as const;

type Release = { readonly release: string; readonly commit: string };

type ReleasedFile = {
  readonly release: string;
  readonly path: string;
  /** The test, ready to run. */
  readonly code: string;
  readonly omission: keyof typeof omissions | null;
};

const { values: flags, positionals: filters } = parseArgs({
  allowPositionals: true,
  options: {
    latest: { type: 'boolean' },
    unchanged: { type: 'boolean' },
    skip: { type: 'string' },
    list: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
if (flags.help) console.log(usage);
else await main();

async function main(): Promise<void> {
  const releases = selectedReleases();
  const files = releases.flatMap(filesOf);
  if (files.length === 0) {
    console.error(`No file matches ${filters.join(' or ')}.\n\n${usage}`);
    process.exitCode = 2;
    return;
  }
  if (flags.list) {
    for (const { release, path, omission } of files)
      console.log(`${(omission ?? 'runs').padEnd(9)} ${release} ${path}`);
    return;
  }
  const results = await runAll(files.filter(({ omission }) => omission === null));
  const isComplete = filters.length === 0 && flags.skip === undefined;
  const completeReleases = isComplete ? releases.map(({ release }) => release) : [];
  const { passed, accepted, changes, problems } = judge(results, acceptedDifferences, completeReleases);
  for (const problem of problems) console.log(`\n${problem}`);
  const { length } = results.flatMap(({ tests }) => tests);
  console.log(`\nRan ${length} tests in ${results.length} files. ${accepted} differ for an accepted reason.`);
  for (const [kind, reason] of Object.entries(omissions)) {
    const count = files.filter(({ omission }) => omission === kind).length;
    if (count > 0) console.log(`Left out ${count} files that ${reason}.`);
  }
  if (changes.length > 0) {
    console.log('These changes of behaviour stand against the promise that programs keep working:');
    for (const change of changes) console.log(`- ${change}`);
  }
  if (problems.length > 0) {
    console.log('Fix each problem, or correct tests/released/accepted.ts.');
    process.exitCode = 1;
  }
  console.log(`${passed} passed, ${problems.length} failed`);
}

function selectedReleases(): Release[] {
  const lines = readFileSync(join(root, 'release/released.txt'), 'utf8').trim().split('\n');
  return (flags.latest ? lines.slice(-1) : lines).flatMap((line) => {
    const [release = '', commit = ''] = line.trim().split(' ');
    // The promise that programs keep working begins with 0.2.0.
    return release.startsWith('0.1.') ? [] : [{ release, commit }];
  });
}

function filesOf({ release, commit }: Release): ReleasedFile[] {
  const missing = missingRelease(commit);
  if (missing !== false) throw new Error(missing);
  const read = (path: string): string => git('show', `${commit}:${path}`);
  const moves = { names: publicNames(read), files: renamedSince(commit) };
  return git('ls-tree', '-r', '--name-only', commit)
    .split('\n')
    .filter((path) => testPaths.test(path))
    .filter((path) => filters.length === 0 || filters.some((text) => `${release} ${path}`.includes(text)))
    .map((path) => {
      const text = read(path);
      const code = relocate(amend(text, release, path, acceptedDifferences), path, root, moves);
      return { release, path, code, omission: omissionOf(path, text) };
    });
}

function omissionOf(path: string, text: string): ReleasedFile['omission'] {
  if (!usesPublicEntrance(text)) return 'internal';
  return !flags.unchanged && isUnchanged(text, path, root) ? 'unchanged' : null;
}

function renamedSince(commit: string): Map<string, string> {
  const options = ['--find-renames=30%', '--diff-filter=R', '--name-status'];
  const renames = git('diff', ...options, commit, '--', 'packages', 'tests/system');
  return new Map([...renames.matchAll(/^R\d+\t(.+)\t(.+)$/gm)].map(([, from = '', to = '']) => [from, to]));
}

async function runAll(files: readonly ReleasedFile[]): Promise<FileResult[]> {
  if (files.length === 0) return [];
  // Node.js runs no TypeScript below `node_modules`, and the tests must find today's dependencies.
  for (const parent of ['dist', 'node_modules/.cache']) mkdirSync(join(root, parent), { recursive: true });
  const directory = mkdtempSync(join(root, 'dist/released-'));
  const commandDirectory = mkdtempSync(join(root, 'node_modules/.cache/released-'));
  process.on('exit', () => {
    for (const each of [directory, commandDirectory]) rmSync(each, { recursive: true, force: true });
  });
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
  process.env['QUORATE_TEST_COMMAND'] = await buildCommand(commandDirectory);
  process.env['NODE_COMPILE_CACHE'] = join(root, 'node_modules/.cache/quorate');
  const results: FileResult[] = [];
  /** A file that is the same in several releases runs once. */
  const runsByCode = new Map<string, Promise<readonly TestResult[]>>();
  // The workers share one iterator, so each file goes to one of them.
  const queue = files.values();
  const work = async (): Promise<void> => {
    for (const { release, path, code } of queue) {
      const file = join(directory, release, path);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, code);
      const running = runsByCode.get(code) ?? runFile(file);
      runsByCode.set(code, running);
      const tests = await running;
      results.push({ release, path, tests });
      const failed = tests.filter(({ failure }) => failure !== null);
      console.log(`${release} ${path}: ${tests.length - failed.length} of ${tests.length} pass`);
      for (const { name, failure } of failed) console.log(`  ${name}: ${failure?.split('\n', 1)[0]}`);
    }
  };
  await Promise.all(Array.from({ length: concurrentFiles }, work));
  return results;
}

async function runFile(file: string): Promise<TestResult[]> {
  const timeoutMs = file.endsWith('.long.test.ts') ? longTestTimeoutMs : testTimeoutMs;
  const tests: TestResult[] = [];
  let stderr = '';
  const events = run({
    files: [file],
    cwd: root,
    execArgv: ['--conditions=quorate-source', '--min-semi-space-size=32', `--test-timeout=${timeoutMs}`],
    // A test that fails halfway may leave a member running.
    forceExit: true,
    testSkipPatterns: flags.skip === undefined ? [] : [new RegExp(flags.skip)],
  });
  for await (const { type, data } of events) {
    if (type === 'test:stderr') stderr = (stderr + data.message).slice(-4000);
    if (type === 'test:pass' && !data.skip && data.details.type !== 'suite')
      tests.push({ name: data.name, failure: null });
    if (type !== 'test:fail' || data.details.error.failureType === 'subtestsFailed') continue;
    const { cause = data.details.error } = data.details.error;
    if (file.endsWith(data.name))
      tests.push({ name: 'the whole file', failure: `${inspect(cause)}\n${stderr}` });
    else tests.push({ name: data.name, failure: inspect(cause) });
  }
  return tests;
}

function git(...args: string[]): string {
  return execFileSync('git', args, { cwd: root, encoding: 'utf8' });
}
