import type { QueueEvent, QueueKeys } from './layout.ts';

/**
 * All that an operation can do. Reads see one snapshot, and the writes of this and earlier operations of the batch.
 * If the operation throws, its writes and events are discarded.
 */
export type QueueTransaction = {
  /** The time of this attempt, in milliseconds since 1970. */
  readonly now: number;
  /** False if the commit is nearly full. An operation without a bound then ends its step. An empty commit always has room. */
  readonly hasRoom: boolean;
  /** False once this operation has written so many bytes that optional work could make it too large for any commit. */
  readonly isSmall: boolean;
  /** True if the commit keeps losing to other processes. Optional work that reads shared keys must then be left out. */
  readonly isStarving: boolean;
  /** The commit fails and the operation runs again if another writer changes the key. */
  get(key: string): Promise<string | null>;
  /** Like `get`, but a large commit does not check the key, so the caller must guard it by another. */
  peek(key: string): Promise<string | null>;
  /** The first keys with a prefix, in order, from the key `from` on. The commit checks that part of the range. */
  first(prefix: string, limit: number, from?: string): Promise<readonly string[]>;
  /** Counts keys that are written with `create`. The count may be newer than the snapshot, and is not checked. */
  count(prefix: string): Promise<number>;
  put(key: string, value: string, ttlSeconds?: number): void;
  /** Puts a key that is known to be missing. Deleting it in the same commit then writes nothing. */
  create(key: string, value: string): void;
  /** Spares the read of a key that is known to be missing. */
  assumeMissing(key: string): void;
  delete(key: string): void;
  /** Deletes any number of keys. The operation must not read or write them afterwards. */
  deleteAll(prefix: string): Promise<void>;
  emit(queue: QueueKeys, event: QueueEvent): void;
  /** Runs one part of a cleanup. If the store is full and the part needs a put, discards the part and returns false. */
  tryPart(part: () => Promise<void>): Promise<boolean>;
};

/** Lets the operations of a batch load different jobs ahead. Returns how often the batch has asked with that name. */
export type NextRank = (name: string) => number;

/** A change of queues, which is atomic. It may run several times, so it must have no other effect. */
export type QueueOperation<Result> = {
  run(tx: QueueTransaction): Promise<Result>;
  /** Reads what `run` will probably read. The operations of a batch do this at once, and then run one after the other. */
  prefetch?(tx: QueueTransaction, nextRank: NextRank): Promise<unknown>;
  /** About how many keys the operation reads. Default 2. With more than one transaction can check, it gets a large commit. */
  readonly expectedReads?: number;
  /** How much of a batch the operation takes, of `batchWeightMax`. Default: `expectedReads`. */
  readonly weight?: number;
  /** A full store refuses puts. An operation that frees space then commits without its events. */
  readonly freesSpace?: boolean;
};

/** The weights of a batch add up to this at most. A transaction checks 128 reads, so that leaves room for unexpected ones. */
export const batchWeightMax = 100;

/** The weight of an operation that goes on until its commit is full. Only operations without reads share its batch. */
export const bulkWeight = batchWeightMax;

export function weightOf({ weight, expectedReads = 2 }: QueueOperation<unknown>): number {
  return weight ?? expectedReads;
}

export async function getJson<Value>(tx: QueueTransaction, key: string): Promise<Value | null> {
  return fromJson(await tx.get(key));
}

export function fromJson<Value>(text: string | null): Value | null {
  return text === null ? null : (JSON.parse(text) as Value);
}
