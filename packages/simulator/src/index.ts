export { checkoutCommit } from './command/checkout.ts';
export { ProgressBar } from './command/progress-bar.ts';
export type { SearchLimits } from './linearizability/search.ts';
export type { OperationRecord } from './linearizability/history.ts';
export { checkStore, hasChanged } from './linearizability/store-model.ts';
export type {
  Comparison,
  KeyRange,
  KeyRecord,
  RangeOperation,
  StoreOperation,
  StoreResult,
  Transaction,
  TransactionOperation,
} from '@quorate/kv/testing';
export { drawPlan } from './plan/draw-plan.ts';
export type { Fault, FaultKind } from './plan/fault.ts';
export type { WorkloadPlan } from './plan/plan.ts';
export { drawWorkload } from './plan/workloads.ts';
export { runPlan } from './run/run-plan.ts';
export { CallGenerator } from './workload/call-generator.ts';
export { isStateDependent, toOperation } from './workload/call-translation.ts';
