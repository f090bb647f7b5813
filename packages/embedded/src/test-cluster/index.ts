/** A cluster for tests of code that uses the store: `quorate/testing`. */
export { openTestCluster } from './open-test-cluster.ts';
export type {
  TestClientOptions,
  TestClock,
  TestCluster,
  TestClusterOptions,
  TestMember,
  TestProcess,
  TestRunOptions,
} from './test-cluster.ts';
export { withTestCluster } from './with-test-cluster.ts';
