import { type QuorateError, transactionOperationsMax } from '@quorate/client';
import type { QueueEvent, QueueKeys } from './layout.ts';

/**
 * The interface through which an operation reads and writes queues. Reads see one snapshot of the store, together with
 * the writes of this operation and of earlier ones in its batch. If the operation throws, its writes and events are
 * discarded.
 */
export type QueueTransaction = {
  /** The time of this attempt, in milliseconds since 1970. */
  readonly now: number;
  /**
   * False if the commit is nearly full. A bulk operation, such as `clean`, then stops and continues in another commit.
   * An empty commit always has room.
   */
  readonly hasRoom: boolean;
  /**
   * False once this operation has written so many bytes that optional work, such as fetching the next job, could exceed
   * the size limit of a commit.
   */
  readonly isSmall: boolean;
  /**
   * True if this batch keeps conflicting with other processes. The operation must then leave out optional work that
   * reads keys which all workers change.
   */
  readonly isStarving: boolean;
  /**
   * Reads a key. If another writer changes the key before the commit, the commit fails and the operation runs again.
   */
  get(key: string): Promise<string | null>;
  /**
   * Like `get`, but the commit may not check this key, if the operation is too large for `transact`. The caller must
   * `get` another key that changes whenever this one does.
   */
  peek(key: string): Promise<string | null>;
  /**
   * Returns the first `limit` keys with a prefix, starting at the key `from`. The commit fails if that part of the
   * range changes.
   */
  first(prefix: string, limit: number, from?: string): Promise<readonly string[]>;
  /**
   * Counts the keys with a prefix, including those that this batch has written with `create`. The count may be newer
   * than the snapshot, and the commit does not check it.
   */
  count(prefix: string): Promise<number>;
  put(key: string, value: string, ttlSeconds?: number): void;
  /** Puts a key that is known to be missing. Deleting it in the same commit then writes nothing. */
  create(key: string, value: string): void;
  /** Declares that a key does not exist, so that a later `get` of it needs no request. */
  assumeMissing(key: string): void;
  delete(key: string): void;
  /** Deletes all keys with a prefix, however many there are. The operation must not read or write them afterwards. */
  deleteAll(prefix: string): Promise<void>;
  emit(queue: QueueKeys, event: QueueEvent): void;
  /**
   * Runs one part of a removal, such as one job of `clean`. If the store is full and the part needs a put, discards the
   * part's writes and resolves to false.
   */
  tryPart(part: () => Promise<void>): Promise<boolean>;
};

/**
 * Returns 0, 1, 2 and so on for successive calls with the same name in one batch. So the second fetch of a batch can
 * prefetch the second waiting job.
 */
export type NextRank = (name: string) => number;

/** An atomic change of one or more queues. It runs again after a conflict, so it must have no effect outside `tx`. */
export type QueueOperation<Result> = {
  run(tx: QueueTransaction): Promise<Result>;
  /**
   * Reads the keys that `run` will probably need. All operations of a batch prefetch in parallel, and then run one
   * after the other.
   */
  prefetch?(tx: QueueTransaction, nextRank: NextRank): Promise<unknown>;
  /**
   * About how many keys the operation reads. Default: 2. If that is more than `transact` can check, the operation is
   * committed alone, with nested transactions.
   */
  readonly expectedReads?: number;
  /** The operation's share of a batch, whose limit is `batchWeightMax`. Default: `expectedReads`. */
  readonly weight?: number;
  /**
   * Set this if the operation removes data. A full store refuses puts, so the operation then commits only its
   * deletions, without events.
   */
  readonly freesSpace?: boolean;
  /**
   * With this, a worker's operation waits in its place when there is no space for it, and gets each refusal. Without, it
   * rejects, so that it does not hold up the operations behind it, which may be those that would free some.
   */
  readonly onNoRoom?: (refusal: QuorateError) => void;
  /** See `inReserve`. */
  readonly usesReserve?: boolean;
};

/** Lets an operation in a producer's lane use the reserve of a full store or prefix, as all of a worker's do. */
export function inReserve<Result>(operation: QueueOperation<Result>): QueueOperation<Result> {
  return { ...operation, usesReserve: true };
}

const defaultExpectedReads = 2;
const unexpectedReadsMax = 28;

/**
 * The limit for the sum of a batch's weights. It is below the number of reads that `transact` can check, to leave room
 * for unexpected reads.
 */
export const batchWeightMax: number = transactionOperationsMax - unexpectedReadsMax;

/** The most operations of a batch. With their default reads and one read of `meta`, that many fill a transaction. */
export const batchOperationsMax: number = Math.floor((transactionOperationsMax - 1) / defaultExpectedReads);

/**
 * The weight of bulk operations, such as `clean`, that fill a whole commit. Only operations without reads can share
 * their batch.
 */
export const bulkWeight: number = batchWeightMax;

export function weightOf({ weight, expectedReads = defaultExpectedReads }: QueueOperation<unknown>): number {
  return weight ?? expectedReads;
}

export async function getJson<Value>(tx: QueueTransaction, key: string): Promise<Value | null> {
  return fromJson(await tx.get(key));
}

export function fromJson<Value>(text: string | null): Value | null {
  return text === null ? null : (JSON.parse(text) as Value);
}
