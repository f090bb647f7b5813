import {
  findRecord,
  positionOf,
  recordsIn,
  stateAt,
  withCompaction,
  withRecords,
  type StoreState,
} from './store-state.ts';
import type {
  Comparison,
  DeleteOperation,
  IncrementOperation,
  KeyRecord,
  PutOperation,
  RangeOperation,
  StoreOperation,
  StoreRefusal,
  StoreResult,
  Transaction,
  TransactionOperation,
} from './store-operation.ts';

/** The result of an operation. `state` is the same object as before if nothing changed. */
export type Execution = {
  readonly state: StoreState;
  readonly result: StoreResult;
  /** The TTLs of the leases that the operation has granted. */
  readonly granted?: ReadonlyMap<bigint, number>;
};

/**
 * Executes operations by the rules of the API on sorted lists, as simply as possible: the real state machine is
 * compared with it, and shares no code with it. Serializable ranges read `state` like others. A put is refused if its
 * lease does not exist. Without `hasLease`, leases are not looked up.
 */
export function execute(
  state: StoreState,
  operation: StoreOperation,
  hasLease: ((id: bigint) => boolean) | null = null,
): Execution {
  if (operation.type === 'compaction') return compact(state, operation.revision);
  const draft = new Draft(state, hasLease);
  try {
    const result = draft.run(operation);
    const next = draft.changed ? withRecords(state, draft.records) : state;
    const { granted } = draft;
    return { state: next, result: { ...result, revision: next.revision }, ...(granted && { granted }) };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return { state, result: { type: 'refused', code: error.code } };
  }
}

function compact(state: StoreState, revision: number): Execution {
  if (revision <= state.compactedRevision) return { state, result: { type: 'refused', code: 'compacted' } };
  if (revision > state.revision) return { state, result: { type: 'refused', code: 'future-revision' } };
  return { state: withCompaction(state, revision), result: { type: 'compaction', revision: state.revision } };
}

/** Thrown to end an operation without an effect. */
class Refusal extends Error {
  readonly code: StoreRefusal;

  constructor(code: StoreRefusal) {
    super(code);
    this.code = code;
  }
}

type Answer = Exclude<StoreResult, { type: 'refused' | 'compaction' }>;

/** A running operation. All its changes have the same revision and become visible together. */
class Draft {
  readonly #before: StoreState;
  readonly #hasLease: ((id: bigint) => boolean) | null;
  records: readonly KeyRecord[];
  changed = false;
  granted: Map<bigint, number> | null = null;

  constructor(before: StoreState, hasLease: ((id: bigint) => boolean) | null) {
    this.#before = before;
    this.#hasLease = hasLease;
    this.records = before.records;
  }

  /** The revision that the header of a reply inside a transaction has. */
  get #revision(): number {
    return this.#before.revision + (this.changed ? 1 : 0);
  }

  run(operation: TransactionOperation): Answer {
    switch (operation.type) {
      case 'put':
        return this.#put(operation);
      case 'increment':
        return this.#increment(operation);
      case 'delete':
        return this.#delete(operation);
      case 'range':
        return this.#range(operation);
      case 'transaction': {
        const succeeded = holdsAll(this.#before.records, operation);
        const chosen = succeeded ? operation.success : operation.failure;
        const results = chosen.map((part) => this.run(part));
        return { type: 'transaction', revision: null, succeeded, results };
      }
    }
  }

  #put(operation: PutOperation): Answer {
    const { key, lease } = operation;
    if (operation.ttlSeconds !== undefined) this.#grant(lease, operation.ttlSeconds);
    else if (lease !== 0n && this.#hasLease?.(lease) === false) throw new Refusal('lease-not-found');
    const previous = findRecord(this.records, key);
    if ((operation.ignoreValue || operation.ignoreLease) && previous === null)
      throw new Refusal('key-not-found');
    const modRevision = this.#before.revision + 1;
    const record: KeyRecord = {
      key,
      value: operation.ignoreValue && previous !== null ? previous.value : operation.value,
      createRevision: previous?.createRevision ?? modRevision,
      modRevision,
      version: (previous?.version ?? 0) + 1,
      lease: operation.ignoreLease && previous !== null ? previous.lease : lease,
    };
    this.records = this.records.toSpliced(positionOf(this.records, key), previous === null ? 0 : 1, record);
    this.changed = true;
    return { type: 'put', revision: this.#revision, previous: operation.previous ? previous : null };
  }

  #grant(id: bigint, ttlSeconds: number): void {
    this.granted ??= new Map();
    if (this.#hasLease?.(id) === true || this.granted.has(id)) throw new Refusal('lease-exists');
    this.granted.set(id, ttlSeconds);
  }

  #increment({ key, by, min, max, ttlSeconds, lease }: IncrementOperation): Answer {
    const found = findRecord(this.records, key);
    const text = found?.value ?? '0';
    if (text.length > 32 || !/^-?[0-9]+$/.test(text)) throw new Refusal('not-a-number');
    const sum = BigInt(text) + BigInt(by);
    if ([BigInt(text), sum].some((each) => each >= 2n ** 53n || each <= -(2n ** 53n)))
      throw new Refusal('overflow');
    if ((min !== null && sum < min) || (max !== null && sum > max)) throw new Refusal('out-of-bounds');
    const put = { type: 'put', key, value: String(sum), previous: false, ignoreValue: false } as const;
    if (found === null && ttlSeconds > 0) this.#put({ ...put, lease, ttlSeconds, ignoreLease: false });
    else this.#put({ ...put, lease: 0n, ignoreLease: found !== null });
    return {
      type: 'increment',
      revision: null,
      value: Number(sum),
      lease: findRecord(this.records, key)?.lease ?? 0n,
    };
  }

  #delete(operation: DeleteOperation): Answer {
    const gone = recordsIn(this.records, operation.range);
    if (gone[0] !== undefined) {
      this.records = this.records.toSpliced(positionOf(this.records, gone[0].key), gone.length);
      this.changed = true;
    }
    return {
      type: 'delete',
      revision: this.#revision,
      deleted: gone.length,
      previous: operation.previous ? gone : [],
    };
  }

  #range(operation: RangeOperation): Answer {
    const found = recordsIn(this.#recordsAt(operation.revision), operation.range);
    if (operation.countOnly) {
      return { type: 'range', revision: this.#revision, records: [], count: found.length, more: false };
    }
    const kept = sortRecords(
      found.filter((record) => isWithinBounds(record, operation)),
      operation,
    );
    const more = operation.limit > 0 && kept.length > operation.limit;
    const shown = more ? kept.slice(0, operation.limit) : kept;
    const records = operation.keysOnly ? shown.map((record) => ({ ...record, value: '', lease: 0n })) : shown;
    return { type: 'range', revision: this.#revision, records, count: found.length, more };
  }

  #recordsAt(revision: number): readonly KeyRecord[] {
    if (revision <= 0) return this.records;
    if (revision > this.#before.revision) throw new Refusal('future-revision');
    if (revision < this.#before.compactedRevision) throw new Refusal('compacted');
    return stateAt(this.#before, revision)?.records ?? [];
  }
}

function isWithinBounds(record: KeyRecord, operation: RangeOperation): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = operation;
  return (
    (minModRevision === 0 || record.modRevision >= minModRevision) &&
    (maxModRevision === 0 || record.modRevision <= maxModRevision) &&
    (minCreateRevision === 0 || record.createRevision >= minCreateRevision) &&
    (maxCreateRevision === 0 || record.createRevision <= maxCreateRevision)
  );
}

function sortRecords(records: readonly KeyRecord[], { sort }: RangeOperation): readonly KeyRecord[] {
  if (sort === null) return records;
  const sign = sort.descending ? -1 : 1;
  return records.toSorted((first, second) => sign * compareBy(sort.by, first, second));
}

function compareBy(
  by: NonNullable<RangeOperation['sort']>['by'],
  first: KeyRecord,
  second: KeyRecord,
): number {
  switch (by) {
    case 'key':
      return compareText(first.key, second.key);
    case 'value':
      return compareText(first.value, second.value);
    case 'version':
      return first.version - second.version;
    case 'create':
      return first.createRevision - second.createRevision;
    case 'mod':
      return first.modRevision - second.modRevision;
  }
}

function compareText(first: string, second: string): number {
  if (first === second) return 0;
  return first < second ? -1 : 1;
}

/** All conditions are evaluated on the state before the transaction, even those of inner transactions. */
function holdsAll(records: readonly KeyRecord[], transaction: Transaction): boolean {
  if (transaction.yields === true) return false;
  return transaction.compares.every((comparison) => {
    const found = recordsIn(records, comparison.range);
    if (comparison.count !== undefined && comparison.count !== found.length) return false;
    // If the key does not exist, all its properties count as zero.
    return found.length === 0 ? holds(null, comparison) : found.every((record) => holds(record, comparison));
  });
}

function holds(record: KeyRecord | null, comparison: Comparison): boolean {
  switch (comparison.target) {
    case 'value':
      return record !== null && relates(compareText(record.value, comparison.operand), comparison);
    case 'lease':
      return relates(Number((record?.lease ?? 0n) - comparison.operand), comparison);
    case 'version':
      return relates((record?.version ?? 0) - comparison.operand, comparison);
    case 'create':
      return relates((record?.createRevision ?? 0) - comparison.operand, comparison);
    case 'mod':
      return relates((record?.modRevision ?? 0) - comparison.operand, comparison);
  }
}

function relates(difference: number, { relation }: Comparison): boolean {
  switch (relation) {
    case 'equal':
      return difference === 0;
    case 'not-equal':
      return difference !== 0;
    case 'greater':
      return difference > 0;
    case 'less':
      return difference < 0;
  }
}
