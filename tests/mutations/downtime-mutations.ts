import { type Mutation, simulate } from './mutation.ts';

function mutation(
  name: string,
  fault: string,
  [file, find, replace]: readonly [string, string, string],
  scenario: string,
): Mutation {
  const edits = [{ file: `packages/replica/src/${file}.ts`, find, replace }];
  return { name, fault, edits, detectors: [simulate(3, '--scenario', scenario)] };
}

/** Faults in the expiry of keys during outages. */
export const downtimeMutations: readonly Mutation[] = [
  mutation(
    'downtime-does-not-count',
    'a new leader gives a key the rest of its TTL, whatever the wall-clock time',
    ['leases/lease-timekeeper', 'Math.min(lease.remainingMs, untilWallMs)', 'lease.remainingMs'],
    'fast-clock-after-downtime',
  ),
  mutation(
    'split-date-stays',
    'a leader that has begun with a slow clock never judges the keys again',
    [
      'leases/lease-timekeeper',
      'if (gainMs <= wallTimeToleranceMs) return;',
      'if (gainMs < Infinity) return;',
    ],
    'slow-clock-after-downtime',
  ),
  mutation(
    'pause-is-no-lapse',
    'the first call after a pause sees expired keys',
    [
      'leases/expiry-gate',
      'if (nowMs - this.#currentMs <= this.#toleratedMs) return;',
      'if (nowMs < Infinity) return;',
    ],
    'expiry-in-pause',
  ),
];
