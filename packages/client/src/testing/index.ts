export { FakeCluster } from './fake-cluster.ts';
export { type Fault, FakeMember } from './fake-member.ts';
export { InstantClock } from './instant-clock.ts';
export { ManualClock } from './manual-clock.ts';
export { FakeWatch, toPut } from './fake-watch.ts';
export { serveByTls } from './serve-by-tls.ts';
export { warningsOf } from './warnings.ts';
export { inTestNamespace, testPrefix, testUser } from './test-namespace.ts';
