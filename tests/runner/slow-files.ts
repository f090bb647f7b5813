/**
 * The files that start first, the slowest of each suite at its top, so that no core is idle at the end of a run. Each run prints
 * its slowest files. Add one here if the run had to wait for it.
 */
export const slowFiles: readonly string[] = [
  'tests/system/installations.long.test.ts',
  'packages/simulator/src/scenarios/scenarios.long.test.ts',
  'packages/simulator/src/run/run-plan.long.test.ts',
  'tests/system/rolling-upgrade.long.test.ts',
  'tests/system/guides.long.test.ts',
  'tests/system/packages.long.test.ts',
  'tests/deploy/kubernetes.long.test.ts',
  'tests/system/neighbours.long.test.ts',
  'tests/system/nestjs.long.test.ts',
  'tests/system/many-watchers.long.test.ts',
  'tests/deploy/installation.long.test.ts',
  'tests/system/user-tools.long.test.ts',
  'tests/system/large-store.long.test.ts',
  'tests/system/manual.long.test.ts',
  'tests/system/windows.long.test.ts',
  'packages/simulator/src/run/run-plan.test.ts',
  'tests/system/upgrade-commands.test.ts',
  'tests/system/upgrade.test.ts',
  'tests/compatibility/etcdctl.test.ts',
  'tests/system/leases.long.test.ts',
  'tests/system/elections.long.test.ts',
  'tests/system/bad-start.test.ts',
  'tests/system/membership.test.ts',
];
