import type { Comparison, Operation } from '@quorate/client';

/** The conditions and operations of a transaction. */
export type TransactionPlan = {
  readonly conditions: readonly Comparison[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
};
