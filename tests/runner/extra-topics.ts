import { spawnSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { matchesGlob } from 'node:path/posix';

/** Tests that are costly, and that only a change to few files is likely to break. All paths are patterns from the root. */
export type ExtraTopic = {
  /** Names the stage `extra:NAME` of `.ci/run`, and the topic's record in `.ci/passed`. */
  readonly name: string;
  readonly tests: readonly string[];
  /** A change to one of these, or to the tests, makes a plain `.ci/run` run the tests. */
  readonly sources: readonly string[];
};

/** The suite `long` runs it for the latest release and the latest of 1.x, and the suite `extra` for the others. */
export const rollingUpgradeFile = 'tests/system/rolling-upgrade.long.test.ts';

const build = ['package.json', 'package-lock.json', 'bin/**', 'release/*.{ts,js,json}'];
const sharedDirectory = [
  'packages/embedded/src/shared/**',
  'packages/grpc/src/socket-path.ts',
  'packages/server/src/platform/{directory-sockets,host-aware-file-system}.ts',
  'packages/server/src/lifecycle/directory-host.ts',
];

export const extraTopics: readonly ExtraTopic[] = [
  {
    name: 'packaging',
    tests: [
      'tests/system/{installations,packages,user-tools}.long.test.ts',
      'tests/deploy/installation.long.test.ts',
    ],
    sources: [
      ...build,
      'packages/{protocol/src/runtime/realms,client/src/clock}.ts',
      'packages/{protocol/src/runtime/start-worker,protocol/src/runtime/open-file,storage/src/node-file-system}.ts',
      '.npmrc',
      'tsconfig*.json',
      'packages/*/{package.json,tsconfig*.json,bin/**}',
      'deploy/{debian,executable}/**',
      'README.md',
      'docs/getting-started/install.md',
      'tests/deploy/{boot-host.sh,private-host.ts}',
      'packages/embedded/src/shared/thread/**',
      'packages/kv/src/engine/**/*-worker.ts',
      'tests/system/harness/{clone,installed-package,first-steps,runtimes,shared-counter}.ts',
    ],
  },
  {
    name: 'first-page',
    tests: ['tests/system/first-page.long.test.ts'],
    sources: [
      ...build,
      'README.md',
      'packages/cli/src/{up/**,connection/cluster-note.ts}',
      'tests/{run.ts,scenarios/**}',
      'tests/system/harness/clone.ts',
    ],
  },
  {
    name: 'neighbours',
    tests: ['tests/system/neighbours.long.test.ts'],
    sources: [
      ...build,
      ...sharedDirectory,
      'packages/{protocol/src/runtime/realms,client/src/clock}.ts',
      'packages/{protocol/src/runtime/start-worker,protocol/src/runtime/open-file,storage/src/node-file-system}.ts',
      'packages/kv/src/{engine,snapshot}/*-{thread,worker,checkpointer}.ts',
      'tests/system/neighbours/**',
      'tests/system/harness/{installed-package,loopback-*}.ts',
    ],
  },
  {
    name: 'windows',
    tests: ['tests/system/windows.long.test.ts'],
    sources: [
      ...build,
      ...sharedDirectory,
      'packages/storage/src/{node-*,data-directory*,direct-file*}',
      'packages/cli/src/up/**',
      'tests/system/harness/wine.ts',
    ],
  },
  {
    name: 'pm2',
    tests: ['tests/system/pm2.long.test.ts'],
    sources: [
      ...sharedDirectory,
      'docs/guides/embedded-deployment.md',
      'tests/system/harness/shared-counter.ts',
    ],
  },
  {
    name: 'frameworks',
    tests: ['tests/system/{nestjs,recipes}.long.test.ts'],
    sources: [
      ...sharedDirectory,
      'examples/nestjs-service/**',
      'docs/guides/replace-redis.md',
      'packages/adapters/src/{bullmq/**,bullmq.ts,keyv*.ts,key-{batcher,space}.ts,nestjs-throttler.ts}',
      'tests/system/harness/chromium.ts',
    ],
  },
  {
    name: 'kubernetes',
    tests: ['tests/deploy/{chart,chart-releases,kubernetes}.long.test.ts'],
    sources: [
      'deploy/{helm,kubernetes,monitoring}/**',
      'packages/server/src/lifecycle/{discovery,joining}/**',
      'packages/replica/src/membership/**',
      'packages/cli/src/{doctor,self-admission}/**',
      'docs/operating/{recover-in-pods,upgrades}.md',
      'docs/guides/embedded-deployment.md',
      'tests/deploy/harness/**',
    ],
  },
  {
    name: 'judges',
    tests: ['tests/judges/*.test.ts'],
    sources: [
      'packages/grpc/src/**',
      'packages/protocol/proto/**',
      'packages/protocol/src/ephemeral-key.ts',
      'packages/kv/src/{apply,reads,watch,leases,quotas}/**',
      'packages/kv/src/snapshot/{ephemeral-leases,snapshot-restoration}.ts',
      'packages/replica/src/{integrity/reserve,wait-for-owners}.ts',
      'packages/api/src/{kv,watch,lease}/**',
      'packages/api/src/pipeline/access-control.ts',
      'packages/server/src/fronts/grpc/**',
      'packages/server/src/lifecycle/restore.ts',
      'packages/backup/src/etcd/**',
      'packages/{cli,client}/src/undo/**',
      'packages/cli/src/migrate/**',
      'docs/guides/etcd-programs.md',
      'tests/judges/**',
    ],
  },
  {
    name: 'browser',
    tests: ['tests/{console,playground}/*.test.ts', 'tests/system/documentation-site.long.test.ts'],
    sources: [
      'packages/{admin,console,playground,text}/**',
      'packages/api/src/{browse,reports}/**',
      'packages/adapters/src/bullmq/store/layout.ts',
      'packages/server/src/fronts/{http,gateway}/**',
      'packages/cli/src/console/**',
      'docs/{.vitepress,typedoc}/**',
      'tests/{console,playground}/**',
      'tests/system/harness/chromium.ts',
    ],
  },
  {
    name: 'old-upgrades',
    tests: [rollingUpgradeFile],
    sources: [
      'release/released.txt',
      'packages/protocol/{proto/**,command-fields.txt}',
      'packages/replica/src/{version,identity}/**',
      'packages/server/src/network/peer/**',
      'packages/backup/src/format/**',
      'tests/system/harness/release-*.ts',
    ],
  },
  {
    name: 'model-checkers',
    tests: ['packages/simulator/src/{model-checker,write-order}/*.long.test.ts'],
    sources: [
      'packages/raft/src/**',
      'packages/replica/src/nilext/**',
      'packages/simulator/src/{model-checker,write-order}/**',
    ],
  },
  {
    name: 'simulator',
    tests: ['packages/simulator/src/run/*.long.test.ts', 'tests/mutations/mutations.long.test.ts'],
    sources: [
      'packages/simulator/src/{plan,run,workload,linearizability,checkers}/**',
      'tests/mutations/{detect,trial,apply-mutation}.ts',
    ],
  },
  {
    name: 'soak-and-bench',
    tests: ['tests/soak/**/*.long.test.ts', 'tests/system/bench.long.test.ts'],
    sources: ['tests/soak/**', 'packages/bench/src/**', 'packages/cli/src/bench/**'],
  },
];

/** The paths of a topic's test files from `root`, with forward slashes. */
export function testFilesOf({ tests }: ExtraTopic, root: string): string[] {
  return globSync([...tests], { cwd: root }).map((file) => file.replaceAll('\\', '/'));
}

/** The first of these paths that calls for the tests of a topic. A unit test beside a source does not. */
export function causeOf({ tests, sources }: ExtraTopic, changed: readonly string[]): string | undefined {
  const isIn = (patterns: readonly string[], path: string): boolean =>
    patterns.some((pattern) => matchesGlob(withoutDots(path), withoutDots(pattern)));
  return changed.find((path) => isIn(tests, path) || (isIn(sources, path) && !path.endsWith('.test.ts')));
}

/** A wildcard does not match a name that begins with a dot. */
function withoutDots(path: string): string {
  return path.replaceAll(/(?<=^|[/{,])\./g, '_');
}

/** The files in which the checkout at `root` differs from a commit, whether committed or not. Null if git lacks the commit. */
export function changedSince(commit: string, root: string): string[] | null {
  const lists = [
    ['diff', '-z', '--name-only', '--no-renames', `${commit}^{commit}`, '--'],
    ['ls-files', '-z', '--others', '--exclude-standard'],
  ].map((args) => spawnSync('git', args, { cwd: root, encoding: 'utf8' }));
  if (lists.some(({ status }) => status !== 0)) return null;
  return lists.flatMap(({ stdout }) => stdout.split('\0').filter((path) => path !== ''));
}
