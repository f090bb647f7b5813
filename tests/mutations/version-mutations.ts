import { type Mutation, simulate, tests } from './mutation.ts';

const version = 'packages/replica/src/version';
const table = 'packages/kv/src/commands/cluster-version.ts';
const versionTests = tests(`${version}/cluster-version.test.ts`);
const short = ['--duration', '4000', '--operations', '80', '--watchers', '0', '--lessors', '0'];
const mixed = simulate(300, '--versions', 'mixed', ...short);

/** Faults in the gate of the cluster version, and in its raise. */
export const versionMutations: readonly Mutation[] = [
  {
    name: 'no-version-gate',
    fault: 'a member proposes commands that old members do not understand',
    edits: [
      {
        file: `${version}/cluster-version.ts`,
        find: 'versionOfCommand(body, call) <= this.current ? null : this.#catchUp(body, call)',
        replace: 'null',
      },
    ],
    detectors: [mixed, versionTests],
  },
  {
    name: 'kind-with-low-version',
    fault: 'a batch of writes counts as a command of the oldest release',
    edits: [{ file: table, find: 'writeBatch: 2,', replace: 'writeBatch: 1,' }],
    detectors: [mixed],
  },
  {
    name: 'session-with-low-version',
    fault: 'a write in a session reaches members that skip the session, and would execute a retry again',
    edits: [{ file: table, find: 'hasSession || hasUser ? 2 : 1', replace: 'hasUser ? 2 : 1' }],
    detectors: [mixed, versionTests],
  },
  {
    name: 'author-with-low-version',
    fault: "a user's write reaches members that skip its author",
    edits: [{ file: table, find: 'hasSession || hasUser ? 2 : 1', replace: 'hasSession ? 2 : 1' }],
    detectors: [mixed, versionTests],
  },
  {
    name: 'learners-not-asked',
    fault: 'the version is raised although a learner is old',
    edits: [
      {
        file: `${version}/member-versions.ts`,
        find: '=> membersOf(configuration)',
        replace: '=> [...configuration.voters, ...configuration.outgoingVoters]',
      },
    ],
    detectors: [versionTests, mixed],
  },
  {
    name: 'silent-member-counts-as-new',
    fault: 'the version is raised while an old member does not answer',
    edits: [
      {
        file: `${version}/version-raiser.ts`,
        find: 'isNew ? asked.filter(({ announced }) => announced !== null) : asked',
        replace: 'asked.filter(({ announced }) => announced !== null)',
      },
    ],
    detectors: [versionTests, mixed],
  },
  {
    name: 'hold-ignored',
    fault: 'the leader raises the version by itself although another member holds it back',
    edits: [
      {
        file: `${version}/version-raiser.ts`,
        find: '(isHeld && !isForced)',
        replace: 'false',
      },
    ],
    detectors: [versionTests],
  },
  {
    name: 'raise-without-delay',
    fault: 'the way back closes as soon as the last member is upgraded',
    edits: [
      {
        file: `${version}/version-raiser.ts`,
        find: 'nowMs - this.#possibleSince.ms >= delayMs',
        replace: 'true',
      },
    ],
    detectors: [versionTests],
  },
  {
    name: 'format-marked-early',
    fault: 'an upgraded member gives its directory the new format before the raise',
    edits: [
      {
        file: `${version}/cluster-version.ts`,
        find: '    const { formatVersion } = store.versions;\n',
        replace: '    const formatVersion = this.policy.max;\n',
      },
    ],
    detectors: [mixed, versionTests],
  },
  {
    name: 'version-not-restored',
    fault: 'a member forgets the raise when it starts again or installs a snapshot',
    edits: [
      {
        file: 'packages/kv/src/cluster/version-table.ts',
        find: '    this.#formatVersion = decodeState(facts).formatVersion;\n',
        replace: '',
      },
    ],
    detectors: [mixed],
  },
  {
    name: 'never-raised-by-itself',
    fault: 'an upgraded cluster keeps its old version until somebody asks',
    edits: [
      {
        file: `${version}/version-raiser.ts`,
        find: 'if (isDue || this.lacksHistoryId)',
        replace: 'if (this.lacksHistoryId)',
      },
    ],
    detectors: [versionTests],
  },
  {
    name: 'serves-before-the-raise',
    fault: 'a member serves clients while it waits for the raise to version 6',
    edits: [
      {
        file: 'packages/api/src/pipeline/pipeline.ts',
        find: 'await awaitServedVersion(member, context);',
        replace: ';',
      },
      {
        file: 'packages/api/src/pipeline/pipeline.ts',
        find: 'await awaitServedVersion(member, context.call());',
        replace: ';',
      },
    ],
    detectors: [mixed],
  },
];
