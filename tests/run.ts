// Runs a suite of tests, for the npm scripts: their shell may be that of Windows. Further arguments go to `node --test`.
import { spawnSync } from 'node:child_process';
import { globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { buildCommand } from './runner/built-command.ts';
import { groupsOf } from './runner/groups.ts';
import { writeGroups } from './runner/shared-process.ts';

type Suite = {
  readonly files: readonly string[];
  readonly flags: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
  /** The command is built first, and test files share processes. */
  readonly isQuick?: true;
};

const root = join(import.meta.dirname, '..');
const compileCache = { NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/quorate') };

const suites: Readonly<Record<string, Suite>> = {
  quick: {
    files: [
      'packages/*/src/**/!(*.long).test.ts',
      'tests/**/!(*.long).test.ts',
      'benchmarks/src/**/!(*.long).test.ts',
      'release/*.test.ts',
    ],
    // With a larger young generation, the tests spend less time on collecting garbage.
    flags: ['--test-timeout=600000', '--test-concurrency=4', '--min-semi-space-size=32'],
    variables: compileCache,
    isQuick: true,
  },
  long: {
    files: [
      'packages/*/src/**/*.long.test.ts',
      'packages/*/src/**/*.property.test.ts',
      'tests/**/*.long.test.ts',
    ],
    flags: [
      '--test-timeout=1800000',
      '--test-concurrency=2',
      `--test-shard=${process.env['QUORATE_TEST_PART'] ?? '1/1'}`,
    ],
    variables: { ...compileCache, QUORATE_PROPERTY_RUNS: '600' },
  },
  secure: {
    files: [
      'tests/system/{bad-requests,bad-start,command-line,disaster.long,durability,elections.long}.test.ts',
      'tests/system/{exactly-once.long,fast-writes,follower-failure,full-disk,leader-failure}.test.ts',
      'tests/system/{lease-commands,leases.long,membership,membership.long,self-repair,snapshots,watch}.test.ts',
    ],
    flags: ['--test-timeout=600000', '--test-concurrency=3'],
    variables: { ...compileCache, QUORATE_TEST_SECURE: '1' },
  },
  containers: { files: ['tests/containers/*.test.ts'], flags: [], variables: {} },
};

const [name = '', ...moreFlags] = process.argv.slice(2);
const suite = suites[name];
if (suite === undefined) throw new Error(`name one of the suites ${Object.keys(suites).join(', ')}`);
const flags = ['--conditions=quorate-source', '--test', '--test-reporter=spec', ...suite.flags, ...moreFlags];
const { files, variables } = suite.isQuick ? await prepare(suite) : suite;
const { status, error } = spawnSync(process.execPath, [...flags, ...files], {
  cwd: root,
  env: { ...process.env, ...variables },
  stdio: 'inherit',
});
if (error !== undefined) throw error;
process.exitCode = status ?? 1;

async function prepare(suite: Suite): Promise<Pick<Suite, 'files' | 'variables'>> {
  const directory = 'node_modules/.cache/quick-tests';
  process.chdir(root);
  rmSync(directory, { recursive: true, force: true });
  const variables = { ...suite.variables, QUORATE_TEST_COMMAND: await buildCommand(join(root, directory)) };
  // A pattern does not find the tests of a file that is loaded late.
  if (moreFlags.some((flag) => flag.startsWith('--test-name-pattern')))
    return { files: suite.files, variables };
  return { files: writeGroups(groupsOf(globSync([...suite.files])), 'dist/test-groups'), variables };
}
