import { describeArgument } from '@quorate/client';
import { SimulatedCluster } from './simulated-cluster.ts';
import type { TestCluster, TestClusterOptions } from './test-cluster.ts';
import { optionsOf } from './test-options.ts';

const membersMax = 9;
/** With a longer interval, calls would give up before the members notice anything. */
const intervalMaxMs = 60 * 60 * 1000;

/**
 * Opens a cluster for a test, on a simulated network, disk and clock. Resolves when it has a leader. Close it with
 * `close` or `await using`. Rejects with a `RangeError` if a number is not valid, and with `invalid-argument` if an
 * option is unknown.
 */
export async function openTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  optionsOf.openTestCluster.check('openTestCluster', options, arguments[1]);
  return openCheckedCluster(options);
}

/** Like `openTestCluster`, for options whose names have been checked. */
export async function openCheckedCluster(options: TestClusterOptions): Promise<TestCluster> {
  const { members = 3, seed = 1, time = 'automatic', heartbeatIntervalMs = 100 } = options;
  const { electionTimeoutMs = 10 * heartbeatIntervalMs } = options;
  checkRange('members', members, 1, membersMax);
  checkRange('seed', seed, 0, Number.MAX_SAFE_INTEGER);
  checkRange('heartbeatIntervalMs', heartbeatIntervalMs, 1, intervalMaxMs);
  checkRange('electionTimeoutMs', electionTimeoutMs, 5 * heartbeatIntervalMs, 50 * heartbeatIntervalMs);
  const shape = { members, seed, heartbeatIntervalMs, electionTimeoutMs };
  const cluster = new SimulatedCluster(shape, time === 'automatic');
  await cluster.ready();
  return cluster;
}

export function checkRange(option: string, value: number, min: number, max: number): void {
  if (!Number.isSafeInteger(value) || value < min || value > max) {
    throw new RangeError(
      `${option} must be a whole number from ${min} to ${max}, got ${describeArgument(value)}`,
    );
  }
}
