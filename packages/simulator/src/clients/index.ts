/** A simulated cluster without workloads and checkers, for the test cluster in the package `quorate`. */
export { type RandomStream, seededRandom } from '@quorate/raft/testing';
export { Cluster } from '../cluster/cluster.ts';
export { durableMemoryMedium, EngineHost } from '../cluster/engine-host.ts';
export { addressOf, hostOf } from '../cluster/member-api.ts';
export { Audience } from '../cluster/run-observer.ts';
export type { SimulatedMember } from '../cluster/simulated-member.ts';
export { Life } from '../host/life.ts';
export { SimulatedClock } from '../host/simulated-clock.ts';
export { Kernel } from '../kernel/kernel.ts';
export { type Replacement, replaceProperties } from '../kernel/replace-properties.ts';
export { Trace } from '../kernel/trace.ts';
export type { ClusterPlan } from '../plan/plan.ts';
export { ClientClock } from './client-clock.ts';
export { localFailure } from './simulated-call.ts';
export { SimulatedConnection } from './simulated-connection.ts';
export type { ClientSite } from './simulated-socket.ts';
