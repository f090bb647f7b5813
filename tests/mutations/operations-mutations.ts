import { type Mutation, simulate, tests } from './mutation.ts';

const replica = 'packages/replica/src';
const corruptionTests = `${replica}/integrity/corruption-check.test.ts`;

/** Faults in the corruption check. */
export const operationsMutations: readonly Mutation[] = [
  {
    name: 'accused-member-gives-up',
    fault: 'a member that an alarm names replaces its data, whatever the others have',
    edits: [
      {
        file: `${replica}/integrity/corruption-check.ts`,
        find: 'if (majority?.includes(memberId) === false) {',
        replace: 'if (majority !== undefined && this.#accused !== null) {',
      },
    ],
    detectors: [tests(corruptionTests), simulate(50, '--faults', 'accusation')],
  },
];
