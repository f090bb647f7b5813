export { nowMs } from './clock/now.ts';
export { awaitLeader } from './cluster/cluster-status.ts';
export { readLeaderChanges } from './cluster/usage.ts';
export { AnswerCounts } from './load/answer-counts.ts';
export { type FaultKind, injectFault } from './run/fault.ts';
export { Probe, type ProbeResult } from './run/probe.ts';
export { type Recovery, recoveryOf } from './run/recovery.ts';
