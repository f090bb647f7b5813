import { type Mutation, simulate, tests } from './mutation.ts';

const kv = 'packages/kv/src';
const streamTests = tests(`${kv}/snapshot/snapshot-stream.test.ts`);

/** Faults in what snapshots hold. */
export const snapshotContentMutations: readonly Mutation[] = [
  {
    name: 'snapshot-thread-dies',
    fault: 'when the thread that reads a snapshot dies, the next record is lost',
    edits: [
      {
        file: `${kv}/snapshot/store-snapshot.ts`,
        find: 'next = lastPosition + 1;',
        replace: 'next = lastPosition + 2;',
      },
    ],
    detectors: [simulate(10, '--scenario', 'large-state'), streamTests],
  },
];
