import { type Mutation, simulate, tests } from './mutation.ts';

const kv = 'packages/kv/src';
const checkpointTests = tests(`${kv}/index-checkpoint/store-checkpoint.test.ts`);

/** Faults in the file from which a start loads the index. */
export const checkpointMutations: readonly Mutation[] = [
  {
    name: 'checkpoint-outlives-deletion',
    fault: 'a key is there again after a restart, because its deletion was compacted after the checkpoint',
    edits: [
      {
        file: `${kv}/store.ts`,
        find: '    this.#checkpointer.removingDeletion(this.#compactor.lastRemovedDeletion);\n',
        replace: '',
      },
    ],
    detectors: [checkpointTests, simulate(40, '--scenario', 'tombstone-compaction')],
  },
  {
    name: 'incomplete-index-file',
    fault: 'a start uses an index file that was cut off, or that is older than the checkpoint',
    edits: [
      {
        file: `${kv}/index-checkpoint/load-checkpoint.ts`,
        find: '  return foundCrc === crc ? loader.finish() : null;',
        replace: '  return foundCrc === crc || foundCrc !== crc ? loader.finish() : null;',
      },
    ],
    detectors: [checkpointTests, simulate(100)],
  },
  {
    name: 'damaged-index-file',
    fault: 'a start uses an index file with a flipped bit',
    edits: [
      {
        file: `${kv}/index-checkpoint/checkpoint-part.ts`,
        find: 'getUint32(0, true) === crc ? crc : null;',
        replace: 'getUint32(0, true);',
      },
    ],
    detectors: [checkpointTests, simulate(10, '--scenario', 'large-state')],
  },
  {
    name: 'record-after-checkpoint-lost',
    fault: 'a start does not see the first change after the checkpoint',
    edits: [
      {
        file: `${kv}/index-checkpoint/restore-index.ts`,
        find: 'addRecords(view, builder, leases, checkpoint.nextPosition)',
        replace: 'addRecords(view, builder, leases, checkpoint.nextPosition + 1)',
      },
    ],
    detectors: [simulate(20, '--engine', 'durable-memory'), checkpointTests],
  },
];
