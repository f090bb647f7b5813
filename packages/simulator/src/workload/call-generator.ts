import type { StoreResult } from '@quorate/kv/testing';
import type { RandomStream } from '@quorate/raft/testing';
import { operationKinds, type OperationKind, type WorkloadPlan } from '../plan/plan.ts';
import type { Call } from './call.ts';
import {
  compact,
  deleteOperation,
  deleteRange,
  get,
  getOperation,
  hasValue,
  isUnused,
  modifiedAt,
  put,
  putOperation,
  rangeRequest,
  toBytes,
  transaction,
} from './requests.ts';

/** The last known state of a key, for comparisons that are sometimes true. */
type Seen = { readonly value: string; readonly modRevision: number };

/**
 * Generates the calls of one client. Nearly every command is unique in its run, so that it can be found in the log.
 */
export class CallGenerator {
  readonly #client: number;
  readonly #workload: WorkloadPlan;
  readonly #random: RandomStream;
  readonly #totalWeight: number;
  readonly #seen = new Map<string, Seen>();
  #latestRevision = 1;
  #valueCount = 0;

  constructor(client: number, workload: WorkloadPlan, random: RandomStream) {
    this.#client = client;
    this.#workload = workload;
    this.#random = random;
    this.#totalWeight = operationKinds.reduce((sum, kind) => sum + workload.weights[kind], 0);
  }

  /** Draws a call, of this kind if one is given. */
  next(kind: OperationKind | null = null): Call {
    const key = this.#pickKey();
    switch (kind ?? this.#pickKind()) {
      case 'get':
        return get(key);
      case 'put':
        return put(key, this.#newValue(), this.#random.chance(0.2));
      case 'delete':
        return this.#deleteOne(key);
      case 'range':
        return this.#range();
      case 'compare-and-set':
        return this.#compareAndSet(key);
      case 'transaction':
        return this.#multiKeyTransaction();
      case 'delete-range':
        return this.#deleteSeveral(key);
      case 'compact':
        return compact(Math.max(1, this.#latestRevision - this.#random.pick([0, 0, 1, 3, 10, 30])));
    }
  }

  /** Remembers the keys in an answer. */
  learn(result: StoreResult): void {
    if (result.type === 'range' || result.type === 'put') {
      this.#latestRevision = Math.max(this.#latestRevision, result.revision ?? 0);
    }
    if (result.type === 'range') {
      for (const { key, value, modRevision } of result.records) {
        this.#seen.set(key, { value, modRevision });
      }
    }
  }

  /** Reads all keys, some of them, or an earlier revision. */
  #range(): Call {
    const key = toBytes(this.#random.chance(0.5) ? '\0' : this.#pickKey());
    const rangeEnd = toBytes('\0');
    const limit = this.#random.pick([0, 0, 1, 2]);
    const isPast = this.#random.chance(0.2);
    const revision = isPast ? Math.max(1, this.#latestRevision - this.#random.integer(8)) : 0;
    const serializable = this.#random.chance(0.1);
    return { kind: 'range', request: rangeRequest({ key, rangeEnd, limit, revision, serializable }) };
  }

  /** A range with a single key, sometimes written with an end immediately after the key. */
  #deleteOne(key: string): Call {
    const end = this.#random.chance(0.5) ? `${key}\0${this.#newName()}` : null;
    return deleteRange(key, end, this.#random.chance(0.5));
  }

  #deleteSeveral(key: string): Call {
    const [first = key, last] = [key, this.#pickKey()].toSorted();
    // The longer range also takes keys of leases and locks. It spares the records of jobs, which would then run again.
    const end = this.#random.chance(0.5) ? `m${this.#newName()}` : `${last}\0${this.#newName()}`;
    return deleteRange(first, end, this.#random.chance(0.5));
  }

  #compareAndSet(key: string): Call {
    const seen = this.#seen.get(key);
    const compare =
      seen !== undefined && seen.value !== '' && this.#random.chance(0.5)
        ? hasValue(key, seen.value)
        : modifiedAt(key, seen?.modRevision ?? 0);
    const onFailure = this.#random.chance(0.7) ? [getOperation(key)] : [];
    return transaction(
      [compare, isUnused(this.#newName())],
      [putOperation(key, this.#newValue())],
      onFailure,
    );
  }

  /** Changes several keys together, like a transfer between accounts. */
  #multiKeyTransaction(): Call {
    const keys = [...new Set([this.#pickKey(), this.#pickKey(), this.#pickKey()])];
    const compared = keys[0] ?? '';
    const seen = this.#seen.get(compared);
    const compare = this.#random.chance(0.6) ? [modifiedAt(compared, seen?.modRevision ?? 0)] : [];
    const changes = keys.map((key) =>
      this.#random.chance(0.85) ? putOperation(key, this.#newValue()) : deleteOperation(key),
    );
    return transaction(
      [...compare, isUnused(this.#newName())],
      [...changes, ...keys.map(getOperation)],
      keys.map(getOperation),
    );
  }

  #pickKey(): string {
    const { keys, hotness } = this.#workload;
    const isHot = this.#random.chance(hotness * 0.5);
    return `k${this.#random.integer(isHot ? Math.min(2, keys) : keys)}`;
  }

  #pickKind(): OperationKind {
    let left = this.#random.fraction() * this.#totalWeight;
    for (const kind of operationKinds) {
      left -= this.#workload.weights[kind];
      if (left < 0) {
        return kind;
      }
    }
    return 'get';
  }

  /** A value that is unique in the run. */
  #newName(): string {
    this.#valueCount += 1;
    return `c${this.#client}.${this.#valueCount}`;
  }

  #newValue(): string {
    return this.#newName().padEnd(this.#workload.valueBytes, '.');
  }
}
