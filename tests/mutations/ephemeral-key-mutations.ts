import { simulateOnly } from './aimed-simulation.ts';
import { type Detector, type Mutation, tests } from './mutation.ts';

const difference = 'packages/client/src/undo/difference.ts';
const quick = ['--fixed-lock', '--versions', 'current', '--no-downtime', '--no-bulk', '--operations', '60'];
const undone = simulateOnly('keys', 40, ...quick);
const full = simulateOnly('keys', 40, ...quick, '--ballast');
const quietAndFull = tests('packages/simulator/src/run/fixed-lock-workload.long.test.ts');

function mutation(
  name: string,
  fault: string,
  [file, find, replace]: readonly [string, string, string],
  detector: Detector,
): Mutation {
  return { name, fault, edits: [{ file, find, replace }], detectors: [detector] };
}

/** Faults that take a lock with a fixed name from its owner, bring it back, or refuse it. */
export const ephemeralKeyMutations: readonly Mutation[] = [
  mutation(
    'undo-takes-a-held-lock',
    'an undo deletes a key that a granted lease holds',
    [difference, 'isLeased = isHeld || ', 'isLeased = '],
    undone,
  ),
  mutation(
    'undo-brings-back-a-lock',
    'an undo brings back a lock that its owner has released',
    [difference, 'isHeld || wasOwned', 'isHeld'],
    undone,
  ),
  mutation(
    'no-reserve-for-ephemeral-keys',
    'a full store refuses a lock with a fixed name',
    ['packages/kv/src/quotas/coordination.ts', 'clusterVersion < ephemeralKeysVersion', 'true'],
    full,
  ),
  mutation(
    'overwrites-take-the-whole-reserve',
    'ordinary overwrites leave no room for a lock',
    ['packages/protocol/src/quota-limits.ts', 'threeQuarters: 1.5', 'threeQuarters: 2'],
    quietAndFull,
  ),
  mutation(
    'guessed-quota-refuses-a-lock',
    'a member refuses a lock because of its estimate of the quota of an absent member',
    [
      'packages/replica/src/integrity/alarms.ts',
      "level === reserveLevels.whole || body.$case === 'leaseGrant'",
      'false',
    ],
    quietAndFull,
  ),
];
