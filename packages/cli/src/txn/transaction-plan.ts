import type { Comparison, Operation } from '@quorate/client';

/** The conditions and operations of a transaction. */
export type TransactionPlan = {
  readonly conditions: readonly Comparison[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
};

/** The numbers of a key by the names that the command line has for them. */
export const numberProperties = new Map<unknown, 'version' | 'createRevision' | 'modRevision'>([
  ['version', 'version'],
  ['create', 'createRevision'],
  ['mod', 'modRevision'],
]);
