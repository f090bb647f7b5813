import { messageOf } from '@quorate/protocol/realms';
import { checkRange, openCheckedCluster } from './open-test-cluster.ts';
import type { TestCluster, TestRunOptions } from './test-cluster.ts';
import { optionsOf } from './test-options.ts';

/** The most lines of the story in an error. */
const toldLinesMax = 60;

/**
 * Runs a test with a cluster, and closes the cluster afterwards. If the test fails, rejects with an error that has the
 * seed and the end of the cluster's story. Its `cause` is the error of the test.
 */
export async function withTestCluster(
  options: TestRunOptions,
  run: (cluster: TestCluster) => Promise<void>,
): Promise<void> {
  optionsOf.withTestCluster.check('withTestCluster', options, arguments[2]);
  const { runs = 1, seed = 1 } = options;
  // Otherwise the test would pass without a single run.
  checkRange('runs', runs, 1, Number.MAX_SAFE_INTEGER);
  checkRange('seed', seed, 0, Number.MAX_SAFE_INTEGER);
  for (let current = seed; current < seed + runs; current += 1) {
    await using cluster = await openCheckedCluster({ ...options, seed: current });
    try {
      await run(cluster);
    } catch (error) {
      const lines = cluster.story.split('\n').slice(-toldLinesMax);
      const message = messageOf(error);
      throw new Error([message, '', `The test cluster had the seed ${current}:`, ...lines].join('\n'), {
        cause: error,
      });
    }
  }
}
