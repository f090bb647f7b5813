export { DyingThread } from './dying-thread.ts';
export { ModelAuth } from './model/model-auth.ts';
export { ModelQuotas } from './model/model-quotas.ts';
export { reserveOf } from './model/model-reserve.ts';
export { execute } from './model/store-execution.ts';
export {
  type Comparison,
  includes,
  type KeyRange,
  type KeyRecord,
  type RangeOperation,
  type StoreOperation,
  type StoreRefusal,
  type StoreResult,
  type Transaction,
  type TransactionOperation,
} from './model/store-operation.ts';
export {
  type StoreRequest,
  type StoreResponse,
  toStoreOperation,
  toStoreResult,
} from './model/store-protocol.ts';
export {
  emptyStore,
  findRecord,
  sameRecords,
  sameState,
  stateAt,
  type StoreState,
} from './model/store-state.ts';
export { StoreDriver } from './store-driver.ts';
export { WatchDriver } from './watch-driver.ts';
