import { type Mutation, simulate, tests } from './mutation.ts';

const client = 'packages/client/src';

/** Faults in what the client does about a silent member. */
export const hedgingMutations: readonly Mutation[] = [
  {
    name: 'limit-of-one-member-decides',
    fault: 'a member with a lower limit refuses a copy, and the client says that the write had no effect',
    edits: [
      {
        file: `${client}/transport/call-failure.ts`,
        find: '// Every member refuses such a request.',
        replace: "'too-many-operations',",
      },
    ],
    detectors: [
      simulate(20, '--member-limits', '--counters', '--members', '3', '--faults', 'pause,stutter,reset'),
      tests(`${client}/endpoints/hedger.test.ts`),
    ],
  },
];
