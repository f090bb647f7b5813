import { simulateOnly } from './aimed-simulation.ts';
import { type Mutation, tests } from './mutation.ts';

const ownership = 'packages/client/src/coordination/ownership.ts';
const kvTests = [
  'packages/kv/src/apply/transaction.test.ts',
  'packages/kv/src/store-model.property.test.ts',
] as const;

/** Faults that let one act who has lost a lock; and, to judge the workload, locks without tokens and stale leaders. */
export const lockMutations: readonly Mutation[] = [
  {
    name: 'lock-token-of-a-key-that-is-gone',
    fault:
      'a comparison of the create revision holds for a key that does not exist, as when its lease has ended',
    edits: [
      {
        file: 'packages/kv/src/reads/comparison.ts',
        find: 'return compare.target !== Target.VALUE && holdsFor(',
        replace: 'return compare.target === Target.CREATE || compare.target !== Target.VALUE && holdsFor(',
      },
    ],
    detectors: [simulateOnly('lockers', 100, '--operations', '60'), tests(...kvTests)],
  },
  {
    name: 'lock-compared-with-the-past',
    fault: 'a comparison of the create revision sees what a deleted key was before',
    edits: [
      {
        file: 'packages/kv/src/reads/comparison.ts',
        find: 'const version = reader.versionAt(key, reader.revision);',
        replace:
          'const history = reader.map.index.get(key);\n    const version = reader.versionAt(key, reader.revision) ?? (compare.target === Target.CREATE ? (history?.at(history.modRevision - 1) ?? null) : null);',
      },
    ],
    detectors: [simulateOnly('lockers', 100, '--operations', '60'), tests(...kvTests)],
  },
  {
    name: 'lock-kept-under-an-ended-lease',
    fault: 'a put names a lease that has ended, and is accepted: nobody ever deletes its key',
    edits: [
      {
        file: 'packages/kv/src/apply/write.ts',
        find: 'request.lease !== 0n && !map.leases.exists(request.lease)',
        replace: 'request.lease < 0n',
      },
    ],
    detectors: [
      simulateOnly('lockers', 100, '--operations', '60'),
      tests('packages/kv/src/leases/leases.test.ts'),
    ],
  },
  {
    name: 'lock-without-fencing-outside',
    fault: 'the resource outside of the store accepts any token, so that two holders act',
    edits: [
      {
        file: 'packages/simulator/src/workload/fenced-resource.ts',
        find: 'token >= this.#highest',
        replace: 'token > 0',
      },
    ],
    detectors: [simulateOnly('lockers', 100, '--operations', '60')],
  },
  {
    name: 'lock-without-fencing-inside',
    fault: 'a holder that stalled writes without comparing its token',
    edits: [
      {
        file: 'packages/simulator/src/workload/lock-holder.ts',
        find: ', { held: holder.held }',
        replace: '',
      },
    ],
    detectors: [simulateOnly('lockers', 100, '--operations', '60')],
  },
  {
    name: 'leader-seen-in-the-past',
    fault:
      'who leads is answered by any member from what it has, so that a leader is seen after its successor',
    edits: [
      {
        file: ownership,
        find: '{ ...options, sort, limit: 1 }',
        replace: '{ ...options, sort, limit: 1, serializable: true }',
      },
    ],
    detectors: [simulateOnly('lockers', 200, '--operations', '60')],
  },
  {
    name: 'lock-taken-after-one-wait',
    fault: 'a client takes the lock when the key before its own is gone, although an earlier one exists',
    edits: [
      {
        file: ownership,
        find: 'await this.#deletionOf(before, revision + 1, signal);',
        replace: 'return this.#deletionOf(before, revision + 1, signal);',
      },
    ],
    detectors: [simulateOnly('lockers', 100, '--operations', '60')],
  },
];
