import type { LogIndex, MonotonicMs } from '@quorate/raft';
import { ReplicaError, type ReplicaErrorCode } from '../replica-error.ts';
import type { Call, CancelSignal } from '../call.ts';
import { type CallStages, stagesOf } from '../timing/call-stages.ts';

/** Who wants a read: a client, or the member for its background work. */
export type ReadOwner = 'client' | 'member';

type Reader = {
  readonly owner: ReadOwner;
  readonly deadlineMs: MonotonicMs;
  /**
   * The id of the first read-index request after this read arrived. The answer to that or any later request serves it.
   */
  readonly firstId: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
  readonly signal: CancelSignal | undefined;
  readonly cancel: () => void;
  readonly stages: CallStages | undefined;
  settled: boolean;
};

const once = { once: true } as const;

/** The member's own reads have this separate limit. Each of its background tasks has only a few in flight. */
const ownMaxCount = 32;

/** Some readers that wait for the same read index. `index` is null until it is known. */
type Batch = { readonly readers: readonly Reader[] } & (
  | { readonly index: null; readonly askedMs: MonotonicMs }
  | { readonly index: LogIndex }
);

/**
 * The linearizable reads of this member's clients that wait for a read index.
 *
 * Reads that arrive while one read index is being requested share the next one (dissertation, section 6.4). Requesting
 * an index again is always safe, so refused and lost requests are retried until the reader's deadline.
 */
export class PendingReads {
  readonly #maxCount: number;
  readonly #retryMs: number;
  #unasked: Reader[] = [];
  readonly #batches = new Map<number, Batch>();
  #nextId = 1;
  readonly #counts: Record<ReadOwner, number> = { client: 0, member: 0 };
  #asking = 0;
  #failures = 0;
  #slowRequests = 0;
  #earliestDeadlineMs: MonotonicMs = Number.POSITIVE_INFINITY;

  constructor(limits: { readonly maxCount: number; readonly retryMs: number }) {
    this.#maxCount = limits.maxCount;
    this.#retryMs = limits.retryMs;
  }

  /** The number of reads of clients that wait. */
  get size(): number {
    return this.#counts.client;
  }

  /** Whether there are reads for which no read index was requested. */
  get hasUnasked(): boolean {
    return this.#unasked.length > 0;
  }

  /** The number of reads that have failed since the start. */
  get failed(): number {
    return this.#failures;
  }

  /** The number of requests for a read index that had no answer in time. */
  get slow(): number {
    return this.#slowRequests;
  }

  /** Resolves when a local read is linearizable. Throws `overloaded` beyond the limit of its `owner`. */
  add(call: Call, owner: ReadOwner = 'client'): Promise<void> {
    const counts = this.#counts;
    if (counts[owner] >= (owner === 'member' ? ownMaxCount : this.#maxCount)) {
      throw new ReplicaError('overloaded', `${counts[owner]} reads are waiting already`);
    }
    if (this.#unasked.length >= this.#maxCount) {
      this.#unasked = this.#unasked.filter((reader) => !reader.settled); // Remove cancelled reads.
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const { signal } = call;
    const cancel = (): void => this.#fail(reader, new ReplicaError('cancelled', 'the caller gave up'));
    const reader: Reader = {
      owner,
      deadlineMs: call.deadlineMs,
      firstId: this.#nextId,
      resolve,
      reject,
      signal,
      cancel,
      stages: stagesOf(call),
      settled: false,
    };
    // While a read-index request is in flight, the time that this read waits already counts as waiting for the peers.
    if (this.#asking > 0) reader.stages?.awaitLog('read');
    else reader.stages?.enter('queue');
    signal?.addEventListener('abort', cancel, once);
    counts[owner] += 1;
    this.#unasked.push(reader);
    this.#earliestDeadlineMs = Math.min(this.#earliestDeadlineMs, call.deadlineMs);
    return promise;
  }

  /** The id of a read index to request from the core now, or null. There is at most one request at a time. */
  nextBatch(nowMs: MonotonicMs): number | null {
    if (this.#asking > 0 || this.#unasked.length === 0) {
      return null;
    }
    const readers = this.#unasked.filter((reader) => !reader.settled);
    this.#unasked = [];
    if (readers.length === 0) {
      return null;
    }
    for (const { stages } of readers) stages?.awaitLog('read');
    const id = this.#nextId;
    this.#nextId += 1;
    this.#batches.set(id, { readers, askedMs: nowMs, index: null });
    this.#asking += 1;
    return id;
  }

  /**
   * Called when the read index of a batch is known. Its reads can be served when the entries up to `index` are applied.
   */
  ready(id: number, index: LogIndex, appliedIndex: LogIndex): void {
    const batch = this.#batches.get(id);
    if (batch?.index === null) this.#asking -= 1;
    // An answer counts even if its request was retried. Otherwise no read would end while every round trip is slow.
    const readers = batch?.readers ?? [...new Set(this.#readers())].filter(({ firstId }) => firstId <= id);
    this.#batches.set(id, { readers, index });
    for (const { stages } of readers) stages?.awaitEntry(index);
    this.applied(appliedIndex);
  }

  refused(id: number): void {
    const batch = this.#batches.get(id);
    if (batch !== undefined && batch.index === null) {
      this.#askAgain(id, batch);
    }
  }

  /** Called when the request for a read index has not reached the leader. */
  requestLost(): void {
    for (const id of this.#batches.keys()) this.refused(id);
  }

  /** The state machine has applied everything up to `index`. */
  applied(index: LogIndex): void {
    for (const [id, batch] of this.#batches) {
      if (batch.index !== null && batch.index <= index) {
        this.#batches.delete(id);
        for (const reader of batch.readers) {
          if (this.#settle(reader)) reader.resolve();
        }
      }
    }
  }

  /** Retries requests without an answer, and fails reads whose deadline has passed. */
  expire(nowMs: MonotonicMs, leaderKnown: boolean): void {
    for (const [id, batch] of this.#batches) {
      if (batch.index === null && nowMs - batch.askedMs >= this.#retryMs) {
        this.#slowRequests += 1;
        this.#askAgain(id, batch);
      }
    }
    if (nowMs < this.#earliestDeadlineMs) {
      return;
    }
    this.#earliestDeadlineMs = Number.POSITIVE_INFINITY;
    for (const reader of this.#readers()) {
      if (reader.deadlineMs <= nowMs) {
        const error = leaderKnown
          ? new ReplicaError('timed-out', 'the read was not confirmed before its deadline')
          : new ReplicaError('no-leader', 'no leader was known before the deadline');
        this.#fail(reader, error);
      } else if (!reader.settled) {
        this.#earliestDeadlineMs = Math.min(this.#earliestDeadlineMs, reader.deadlineMs);
      }
    }
    this.#unasked = this.#unasked.filter((reader) => !reader.settled);
    for (const [id, batch] of this.#batches) {
      // Remove batches without waiting readers, which would accumulate while nothing is applied.
      if (batch.index !== null && batch.readers.every((reader) => reader.settled)) {
        this.#batches.delete(id);
      }
    }
  }

  /**
   * Resolves all reads for which no read index was requested. Gates that use this class only as a wait queue call it.
   */
  releaseAll(): void {
    for (const reader of this.#unasked) if (this.#settle(reader)) reader.resolve();
    this.#unasked = [];
  }

  failAll(code: ReplicaErrorCode, message: string): void {
    for (const reader of this.#readers()) {
      this.#fail(reader, new ReplicaError(code, message));
    }
    this.#batches.clear();
    this.#asking = 0;
    this.#unasked = [];
  }

  *#readers(): Iterable<Reader> {
    yield* this.#unasked;
    for (const batch of this.#batches.values()) {
      yield* batch.readers;
    }
  }

  #askAgain(id: number, batch: Batch): void {
    this.#batches.delete(id);
    this.#asking -= 1;
    this.#unasked.push(...batch.readers);
  }

  #fail(reader: Reader, error: ReplicaError): void {
    if (!this.#settle(reader)) return;
    this.#failures += 1;
    reader.reject(error);
  }

  /** Returns false if the reader has its answer already. */
  #settle(reader: Reader): boolean {
    if (reader.settled) return false;
    reader.settled = true;
    this.#counts[reader.owner] -= 1;
    reader.signal?.removeEventListener('abort', reader.cancel);
    return true;
  }
}
