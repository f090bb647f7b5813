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
        find: '.if(holder.held)',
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
  {
    name: 'lock-function-not-told',
    fault: 'the function under a lock does not learn that the key of the lock was deleted',
    edits: [
      {
        file: ownership,
        find: 'if (entry?.createRevision !== this.#revision) throw lostOwnership();',
        replace: 'if (entry === undefined) return undefined as never;',
      },
    ],
    detectors: [tests('packages/cli/src/test-cluster/locked-work.test.ts')],
  },
  {
    name: 'lock-shared-by-its-lease',
    fault: 'a call takes the key of another call with the same lease for its own',
    edits: [
      {
        file: ownership,
        find: 'if (!this.#ownsLease) await this.#awaitFreeKey(signal, wait);',
        replace: 'this.#mayHaveEntered = true;',
      },
    ],
    detectors: [tests('packages/cli/src/test-cluster/locked-work.test.ts')],
  },
  {
    name: 'lock-function-not-confirmed',
    fault: 'a function succeeds although its lock was lost while its process was paused',
    edits: [
      {
        file: 'packages/client/src/coordination/locked-work.ts',
        find: 'ownership.confirm(options.signal)',
        replace: 'Promise.resolve()',
      },
    ],
    detectors: [tests('packages/cli/src/test-cluster/locked-work.test.ts')],
  },
  {
    name: 'lock-waits-for-data',
    fault: 'every key below the name of a lock counts as a candidate',
    edits: [
      {
        file: ownership,
        find: 'items.every((entry) => isCandidate(entry, prefix.length))',
        replace: 'items.length >= 0',
      },
    ],
    detectors: [tests('packages/cli/src/test-cluster/locked-work.test.ts')],
  },
  {
    name: 'lock-listed-as-a-value',
    fault: 'the key of a lock fails the list of the typed values beside it',
    edits: [
      {
        file: 'packages/client/src/values/value-entries.ts',
        find: 'if (decoded.error !== null && isLockAmongValues(entry, key)) continue;',
        replace: '',
      },
    ],
    detectors: [tests('packages/cli/src/test-cluster/locked-work.test.ts')],
  },
  {
    name: 'lock-kept-by-who-gave-up',
    fault: 'a waiter that gave up during an outage stays in the queue, and becomes the owner',
    edits: [{ file: ownership, find: 'return await this.#leave({ signal });', replace: 'return;' }],
    detectors: [tests('packages/cli/src/test-cluster/locked-work.test.ts')],
  },
  {
    name: 'waiter-hides-its-key',
    fault: 'a waiter whose key is still in the queue reports the outcome none',
    edits: [{ file: ownership, find: 'mayRemain = true;', replace: 'mayRemain = false;' }],
    detectors: [tests('packages/client/src/outcomes.test.ts')],
  },
  {
    name: 'stray-lock-key-stays',
    fault: 'the key that a delayed request creates after the clean-up owns the name',
    edits: [
      {
        file: 'packages/client/src/coordination/orphaned-lock-keys.ts',
        find: 'entry.createRevision > sweep.claimed',
        replace: 'false',
      },
    ],
    detectors: [tests('packages/client/src/outcomes.test.ts')],
  },
  {
    name: 'sweep-takes-a-held-lock',
    fault: 'the sweep for the key of a delayed request deletes that of the next call',
    edits: [
      {
        file: 'packages/client/src/coordination/orphaned-lock-keys.ts',
        find: 'sweep.claimed = revision;',
        replace: '',
      },
    ],
    detectors: [tests('packages/client/src/outcomes.test.ts')],
  },
  {
    name: 'waiter-keeps-its-old-lease',
    fault: 'a waiter that lost its key goes on renewing the lease',
    edits: [
      {
        file: ownership,
        find: '!(await ownership.withdraw())',
        replace: '!isLoss(error) && !(await ownership.withdraw())',
      },
    ],
    detectors: [tests('packages/client/src/outcomes.test.ts')],
  },
  {
    name: 'trigger-hides-its-request',
    fault: 'a trigger whose request remains reports the outcome none',
    edits: [
      { file: 'packages/client/src/jobs/jobs.ts', find: 'withUnknownOutcome(error)', replace: 'error' },
    ],
    detectors: [tests('packages/client/src/outcomes.test.ts')],
  },
  {
    name: 'revocation-hides-the-expiry',
    fault: 'a failed revocation reports the outcome none, although it ended the renewals',
    edits: [
      { file: 'packages/client/src/keys/lease.ts', find: 'withUnknownOutcome(error)', replace: 'error' },
    ],
    detectors: [tests('packages/client/src/outcomes.test.ts')],
  },
  {
    name: 'put-many-hides-its-chunks',
    fault: 'a putMany that has written a part reports the outcome none',
    edits: [
      {
        file: 'packages/client/src/keys/many.ts',
        find: "outcome: 'unknown'",
        replace: 'outcome: error.outcome',
      },
    ],
    detectors: [tests('packages/client/src/outcomes.test.ts')],
  },
  {
    name: 'update-without-condition',
    fault: 'an update of a typed value overwrites what another client has written since its read',
    edits: [
      {
        file: 'packages/client/src/transact/read-set.ts',
        find: "'modRevision', '=', modRevision",
        replace: "'modRevision', '>', 0",
      },
    ],
    detectors: [tests('packages/cli/src/test-cluster/typed-values.test.ts')],
  },
  {
    name: 'live-value-trusts-silence',
    fault: 'a live value that hears nothing from the cluster claims to be in touch',
    edits: [
      {
        file: 'packages/client/src/values/prefix-mirror.ts',
        find: 'this.#quietTicks === ticksPerSilence + 1',
        replace: 'this.#quietTicks < 0',
      },
    ],
    detectors: [tests('packages/cli/src/test-cluster/live-values.test.ts')],
  },
];
