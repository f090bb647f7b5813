/**
 * The files that start first, the slowest of each suite at its top, so that no core is idle at the end of a run. Each run prints
 * its slowest files. Add one here if the run had to wait for it.
 */
export const slowFiles: readonly string[] = [
  'tests/system/upgrade.test.ts',
  'packages/simulator/src/run/run-plan.test.ts',
];
