import { type Mutation, simulate, tests } from './mutation.ts';

const shipper = 'packages/replica/src/shipper';
const simulation = simulate(20, '--backup');

/** Faults in the rules of the continuous backup. */
export const shipperMutations: readonly Mutation[] = [
  {
    name: 'backup-removes-early',
    fault: 'retention removes the snapshot that the oldest kept moment needs',
    edits: [
      {
        file: `${shipper}/retention.ts`,
        find: 'next.wallMs > cutoffMs',
        replace: 'oldest.wallMs > cutoffMs',
      },
    ],
    detectors: [simulation],
  },
  {
    name: 'backup-snapshot-unlinked',
    fault: 'a snapshot is not tied to the entries before it',
    edits: [
      {
        file: `${shipper}/uploader.ts`,
        find: 'revision, wallMs, link };',
        replace: 'revision, wallMs, link: end.link };',
      },
    ],
    detectors: [simulation],
  },
  {
    name: 'backup-compared-without-catching-up',
    fault: 'a deposed leader takes the uploads of its successor for lost writes, and stops the cluster',
    edits: [
      {
        file: `${shipper}/chain-comparison.ts`,
        find: 'if (end.index > store.appliedIndex)',
        replace: 'if (false)',
      },
    ],
    detectors: [tests(`${shipper}/stale-check.test.ts`)],
  },
];
