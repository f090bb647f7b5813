/**
 * The operations of the key-value API as the checker uses them. Keys and values are latin1 strings, with one code unit
 * for each byte, so that their order is byte order. `store-protocol.ts` translates the messages of the API.
 */
export type StoreOperation =
  | PutOperation
  | IncrementOperation
  | DeleteOperation
  | RangeOperation
  | Transaction
  | Compaction;

export type PutOperation = {
  readonly type: 'put';
  readonly key: string;
  readonly value: string;
  readonly lease: bigint;
  /** Return the previous record. */
  readonly previous: boolean;
  readonly ignoreValue: boolean;
  readonly ignoreLease: boolean;
  /** Grant the lease first, for this time. */
  readonly ttlSeconds?: number;
};

export type IncrementOperation = {
  readonly type: 'increment';
  readonly key: string;
  readonly by: number;
  readonly min: number | null;
  readonly max: number | null;
  /** If positive, a key that is created gets `lease`, which is granted for this time. */
  readonly ttlSeconds: number;
  readonly lease: bigint;
};

export type DeleteOperation = {
  readonly type: 'delete';
  readonly range: KeyRange;
  /** Return the deleted records. */
  readonly previous: boolean;
};

export type RangeOperation = {
  readonly type: 'range';
  readonly range: KeyRange;
  /** 0 means no limit. */
  readonly limit: number;
  /** 0 means the current revision. */
  readonly revision: number;
  readonly sort: { readonly by: SortTarget; readonly descending: boolean } | null;
  /** One member answers from its own state, so the result may be any earlier state. */
  readonly serializable: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  /** The bounds are inclusive. 0 means no bound. */
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
};

export type SortTarget = 'key' | 'version' | 'create' | 'mod' | 'value';

export type Transaction = {
  readonly type: 'transaction';
  readonly compares: readonly Comparison[];
  /** The transaction fails regardless of its comparisons, because a conflicting transaction has the turn. */
  readonly yields?: true;
  readonly success: readonly TransactionOperation[];
  readonly failure: readonly TransactionOperation[];
};

export type TransactionOperation =
  | PutOperation
  | IncrementOperation
  | DeleteOperation
  | RangeOperation
  | Transaction;

export type Comparison = {
  readonly range: KeyRange;
  readonly relation: 'equal' | 'greater' | 'less' | 'not-equal';
  /** The number of keys that the range must have. */
  readonly count?: number;
} & (
  | { readonly target: 'version' | 'create' | 'mod'; readonly operand: number }
  | { readonly target: 'value'; readonly operand: string }
  | { readonly target: 'lease'; readonly operand: bigint }
);

export type Compaction = { readonly type: 'compaction'; readonly revision: number };

/** One key, or the keys from `first` up to `end`, without `end`. If `end` is null, up to the last key. */
export type KeyRange =
  | { readonly type: 'key'; readonly key: string }
  | { readonly type: 'from'; readonly first: string; readonly end: string | null };

/** A key in a reply. */
export type KeyRecord = {
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: bigint;
};

/**
 * The reply to an operation. `revision` comes from the header. It may be null if the recorder does not know it: the
 * search is then slower and may miss violations, but finds no false ones.
 */
export type StoreResult =
  | { readonly type: 'put'; readonly revision: number | null; readonly previous: KeyRecord | null }
  | {
      readonly type: 'delete';
      readonly revision: number | null;
      readonly deleted: number;
      readonly previous: readonly KeyRecord[];
    }
  | {
      readonly type: 'range';
      readonly revision: number | null;
      readonly records: readonly KeyRecord[];
      readonly count: number;
      readonly more: boolean;
    }
  | {
      readonly type: 'transaction';
      readonly revision: number | null;
      readonly succeeded: boolean;
      readonly results: readonly StoreResult[];
    }
  | {
      readonly type: 'increment';
      readonly revision: number | null;
      readonly value: number;
      readonly lease: bigint;
    }
  | { readonly type: 'compaction'; readonly revision: number | null }
  /** The operation was refused by a rule of the API, and had no effect. */
  | { readonly type: 'refused'; readonly code: StoreRefusal };

/** The refusals that depend on the state of the store. */
export type StoreRefusal =
  | 'compacted'
  | 'future-revision'
  | 'key-not-found'
  | 'lease-not-found'
  | 'lease-exists'
  | 'not-a-number'
  | 'overflow'
  | 'out-of-bounds';

export function includes(range: KeyRange, key: string): boolean {
  return range.type === 'key'
    ? key === range.key
    : key >= range.first && (range.end === null || key < range.end);
}
