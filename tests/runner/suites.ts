import { globSync } from 'node:fs';
import { costlyFiles } from './costly-files.ts';
import { extraTopics, rollingUpgradeFile } from './extra-topics.ts';

/** Test files that run with the same settings. */
export type Suite = {
  /** Patterns for the paths from the root. */
  readonly files: readonly string[];
  readonly except: readonly string[];
  /** How many processes of tests run at once. Many tests wait for real members, so there are more than cores. */
  readonly concurrency: number;
  readonly timeoutMinutes: number;
  readonly variables: Readonly<Record<string, string>>;
};

const folders = '{packages/*/src,tests,benchmarks/src,release}';
const longFiles = `${folders}/**/*.long.test.ts`;
const extraFiles = extraTopics.flatMap(({ tests }) => tests);
/** `npm run lint` runs it. */
export const tidyFile = 'tests/tidy.test.ts';
const containerFiles = 'tests/containers/*.test.ts';

/** Their clusters take the security from the suite. Other suites have enough clusters without it, so these files run only once. */
const secureFiles = [
  'tests/system/{bad-requests,bad-start,command-line,disaster.long,durability,elections.long}.test.ts',
  'tests/system/{exactly-once.long,fast-writes,follower-failure,full-disk,leader-failure}.test.ts',
  'tests/system/{lease-commands,leases.long,membership,membership.long,self-repair,snapshots,watch}.test.ts',
];

/** They start processes, need other programs, run whole simulations or are costly. The test of the README's path stays in `npm test`. */
const systemFiles = [
  'tests/system/!(readme|every-block).test.ts',
  'tests/compatibility/*.test.ts',
  'tests/{chaos/chaos,mutations/mutations,soak/soak}.test.ts',
  'packages/simulator/src/{run,scenarios,slips,downtime,faults,cluster,model-checker,write-order}/*.test.ts',
  'packages/cli/src/{bin,program,child-command,up/up}.test.ts',
  'packages/client/src/lifecycle.test.ts',
  'packages/kv/src/snapshot/snapshot-stream.test.ts',
  'packages/server/src/fronts/memcached/memcached-twin.test.ts',
  'packages/storage/src/{data-directory,node-file-system,process-death}.test.ts',
  ...costlyFiles,
];

/** Every test file belongs to one suite. Only the properties run twice, with more cases, and the rolling upgrade, with other releases. */
export const suites: Readonly<Record<string, Suite>> = {
  quick: {
    files: [`${folders}/**/*.test.ts`],
    except: [longFiles, tidyFile, ...secureFiles, ...systemFiles],
    concurrency: 4,
    timeoutMinutes: 10,
    variables: {},
  },
  system: {
    files: systemFiles,
    except: [longFiles, ...secureFiles],
    concurrency: 4,
    timeoutMinutes: 10,
    variables: {},
  },
  secure: {
    files: secureFiles,
    except: [],
    concurrency: 4,
    timeoutMinutes: 10,
    variables: { QUORATE_TEST_SECURE: '1' },
  },
  long: {
    files: [longFiles],
    except: [...secureFiles, ...extraFiles.filter((files) => files !== rollingUpgradeFile)],
    concurrency: 4,
    timeoutMinutes: 30,
    variables: { QUORATE_TEST_RELEASES: 'latest' },
  },
  properties: {
    files: ['packages/*/src/**/*.property.test.ts'],
    except: [],
    concurrency: 4,
    timeoutMinutes: 30,
    variables: { QUORATE_PROPERTY_FACTOR: '10' },
  },
  extra: {
    files: extraFiles,
    except: [],
    concurrency: 4,
    timeoutMinutes: 30,
    variables: { QUORATE_TEST_RELEASES: 'older' },
  },
  containers: { files: [containerFiles], except: [], concurrency: 1, timeoutMinutes: 30, variables: {} },
};

/** The paths of a suite's files from `root`, sorted, with forward slashes. */
export function filesOf({ files, except }: Suite, root: string): string[] {
  const find = (patterns: readonly string[]): string[] =>
    globSync([...patterns], { cwd: root }).map((file) => file.replaceAll('\\', '/'));
  const others = new Set(find(except));
  return find(files)
    .filter((file) => !others.has(file))
    .sort();
}
