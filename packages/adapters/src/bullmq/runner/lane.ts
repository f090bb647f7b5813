import { setTimeout as sleep } from 'node:timers/promises';
import { type CallOptions, type QuorateClient, QuorateError, SendQueue, withReserve } from '@quorate/client';
import type { QueueKeys } from '../store/layout.ts';
import {
  batchOperationsMax,
  batchWeightMax,
  type QueueOperation,
  weightOf,
} from '../store/queue-transaction.ts';
import { type Attempt, type Batch, commitBatch, type LaneMemory } from './commit.ts';
import {
  isTransient,
  lacksSpace,
  pauseAfter,
  type ProducerTimeouts,
  throughOutages,
  withinTime,
} from './outages.ts';
import { hasCommitted } from './receipts.ts';
import { type Conflicts, Starvation } from './starvation.ts';

const pendingMax = 250_000;

export type LaneOptions = {
  readonly client: QuorateClient;
  readonly queue: QueueKeys;
  readonly memory: LaneMemory;
  /** The timeouts of a producer's writes. Null for a worker's writes, which are retried until an outage is over. */
  readonly timeouts: ProducerTimeouts | null;
  /** Calls `write`, and calls it again while trimming may make room for it. */
  withRoom<Result>(write: () => Promise<Result>): Promise<Result>;
  onEvents(queue: QueueKeys, count: number): void;
  onIdle(): void;
};

/** A write that waits for its commit. The caller can await its result, or cancel it. */
export type Call<Result> = {
  /**
   * The operation's result. If the call is withdrawn after its commit was sent, this still reports what that commit has
   * done.
   */
  readonly result: Promise<Result>;
  /** Cancels the call: no later attempt runs its operation, and `result` rejects with `reason`. */
  withdraw(reason: Error): void;
  readonly conflicts: Readonly<Conflicts>;
};

type Pending = PromiseWithResolvers<unknown> & {
  readonly operation: QueueOperation<unknown>;
  readonly number: number;
  readonly conflicts: Conflicts;
  withdrawal: Error | null;
  /**
   * True if the store has refused a batch with this operation. The operation then gets its own commit, so that only the
   * faulty one fails.
   */
  isAlone: boolean;
  /** True if a full store or prefix has refused this operation, which frees space. It then runs again without its puts. */
  onlyDeletes: boolean;
};

/**
 * A *lane* holds this process's pending writes to one queue, and commits them in batches, in the order of their calls.
 * Each queue has one lane for producers and one for workers.
 */
export class Lane {
  readonly #options: LaneOptions;
  /** The calls from the index `#head` on are pending. Those before it have settled. */
  #pending: Pending[] = [];
  #head = 0;
  #submitted = 0;
  #running: { readonly calls: readonly Pending[]; readonly ending: AbortController } | null = null;

  constructor(options: LaneOptions) {
    this.#options = options;
  }

  submit<Result>(operation: QueueOperation<Result>): Call<Result> {
    if (this.#pending.length - this.#head >= pendingMax) {
      const message = `${pendingMax} calls for the queue ${this.#options.queue.name} are waiting already`;
      throw new QuorateError('client-overloaded', message);
    }
    const flags = { number: this.#submitted++, withdrawal: null, isAlone: false, onlyDeletes: false };
    const conflicts = { count: 0, lostMs: 0, hasLostWhileStarving: false };
    const call: Pending = { ...Promise.withResolvers(), operation, conflicts, ...flags };
    if (this.#pending.push(call) === 1) void this.#drain();
    const withdraw = (reason: Error): void => {
      call.withdrawal = reason;
      if (this.#running?.calls.every(({ withdrawal }) => withdrawal !== null)) this.#running.ending.abort();
    };
    return { result: call.promise as Promise<Result>, withdraw, conflicts };
  }

  /** Resolves when all calls that were submitted so far have settled. */
  async settled(): Promise<void> {
    await Promise.allSettled([this.#pending.at(-1)?.promise]);
  }

  async #drain(): Promise<void> {
    // Wait before each batch, so that it includes the calls that the program makes in reaction to the last results.
    const { client } = this.#options;
    for (await nextSend(client); this.#head < this.#pending.length; await nextSend(client)) {
      const calls = this.#nextCalls();
      if (calls.length === 0) continue;
      const submitted = this.#submitted;
      this.#running = { calls, ending: new AbortController() };
      const { signal } = this.#running.ending;
      try {
        this.#settle(await this.#commit(calls, signal));
      } catch (error) {
        await this.#recover(calls, error, submitted, signal);
      }
      this.#running = null;
      // Drop the settled calls only when they are the majority, because each removal copies the rest of the array.
      if (this.#head * 2 > this.#pending.length && this.#head < this.#pending.length) {
        this.#pending = this.#pending.slice(this.#head);
        this.#head = 0;
      }
    }
    this.#pending = [];
    this.#head = 0;
    this.#options.onIdle();
  }

  /**
   * Returns the calls for the next batch. Rejects withdrawn calls at the front, and ends the batch before any other
   * withdrawn call.
   */
  #nextCalls(): Pending[] {
    for (let call; (call = this.#pending[this.#head])?.withdrawal; this.#head += 1)
      call.reject(call.withdrawal);
    const calls: Pending[] = [];
    let weight = 0;
    for (const call of this.#pending.slice(this.#head, this.#head + batchOperationsMax)) {
      weight += weightOf(call.operation);
      const mustWait =
        weight > batchWeightMax || call.withdrawal !== null || call.isAlone || calls[0]?.isAlone;
      if (calls.length > 0 && mustWait === true) break;
      calls.push(call);
    }
    return calls;
  }

  async #commit(calls: readonly Pending[], ending: AbortSignal): Promise<Attempt> {
    const { client, queue, memory, timeouts } = this.#options;
    let last = null as Attempt | null;
    const batch: Omit<Batch, 'callOptions'> = {
      client,
      queue,
      ...memory,
      operations: calls.map(({ operation }) => operation),
      starvation: new Starvation(calls.map(({ conflicts }) => conflicts)),
      needsReceipt: timeouts === null,
      onlyDeletes: calls[0]?.onlyDeletes === true,
      onAttempt: (attempt) => (last = attempt),
    };
    const usesReserve = calls.every((call) => this.#usesReserve(call));
    const commit = async (options: CallOptions): Promise<Attempt> =>
      this.#options.withRoom(async () =>
        commitBatch({ ...batch, callOptions: usesReserve ? withReserve('half', options) : options }),
      );
    try {
      return await (timeouts === null ? commit({ signal: ending }) : withinTime(timeouts, commit));
    } catch (error) {
      if (!(error instanceof QuorateError && error.outcome === 'unknown') || last === null) throw error;
      const { revision, draft, outcomes } = last;
      const { receipt } = draft;
      try {
        if (receipt === null || batch.onlyDeletes) throw error;
        const search = async (): Promise<boolean> =>
          this.#options.withRoom(async () => hasCommitted(client, queue, { receipt, revision }, ending));
        if (await throughOutages(ending, search)) return last;
      } catch {
        // The commit may have taken effect, so reject its operations. Running them again could apply them twice.
        return { ...last, outcomes: outcomes.map(() => ({ status: 'rejected', reason: error })) };
      }
      throw new QuorateError('conflict', 'the commit has not taken effect', { cause: error });
    }
  }

  #usesReserve({ operation }: Pending): boolean {
    return this.#options.timeouts === null || operation.usesReserve === true;
  }

  #settle({ outcomes, draft }: Attempt): void {
    for (const outcome of outcomes) {
      const call = this.#pending[this.#head++] as Pending;
      if (outcome.status === 'fulfilled') call.resolve(outcome.value);
      else call.reject(outcome.reason);
    }
    if (draft.isEmpty) return;
    const counts = draft.eventCounts();
    for (const [queue, count] of counts) this.#options.onEvents(queue, count);
    if (counts.length === 0 && draft.receipt !== null) this.#options.onEvents(this.#options.queue, 1);
  }

  /**
   * Retries or rejects the calls of a batch that has failed without any effect. `submitted` is the number of calls that
   * the lane had received when the batch began.
   */
  async #recover(
    calls: readonly Pending[],
    error: unknown,
    submitted: number,
    signal: AbortSignal,
  ): Promise<void> {
    if (signal.aborted) return;
    const [first] = calls as [Pending];
    const code = error instanceof QuorateError ? error.code : null;
    const isWorker = this.#options.timeouts === null;
    const mayFreeSpace = calls.some((call) => call.operation.freesSpace === true && !call.onlyDeletes);
    const mayHaveOneCause = code !== null && singleOperationRefusals.has(code);
    const isFull = lacksSpace(error);
    const mayFitAlone = mayFreeSpace || calls.some((call) => this.#usesReserve(call));
    if (calls.length > 1 && (mayHaveOneCause || (isFull && mayFitAlone))) {
      for (const call of calls) call.isAlone = true;
    } else if (isFull && mayFreeSpace) {
      first.isAlone = first.onlyDeletes = true;
    } else if (isFull && isWorker && first.operation.onNoRoom === undefined) {
      this.#pending[this.#head++]?.reject(error);
    } else if (isWorker && isTransient(error) && !first.onlyDeletes) {
      if (isFull) first.operation.onNoRoom?.(error);
      await pauseAfter(error, signal);
    } else {
      if (isWorker && !sizeRefusals.has(code ?? '')) await pauseAfter(error, signal);
      // In an outage, also reject the calls that were waiting when the batch began. Otherwise each further batch would
      // wait for its own timeout.
      const isOutage = !mayHaveOneCause && !isFull;
      const end = isOutage ? submitted : (calls.at(-1) as Pending).number + 1;
      for (let call; (call = this.#pending[this.#head]) !== undefined && call.number < end; this.#head += 1)
        call.reject(error);
    }
  }
}

const sizeRefusals: ReadonlySet<string> = new Set([
  'request-too-large',
  'too-many-operations',
  'reads-too-much',
]);
/**
 * A single operation can make the store refuse its whole batch with these codes, as when a job's parent is in a queue
 * that the user may not write, or that is at its quota.
 */
const singleOperationRefusals: ReadonlySet<string> = new Set([
  ...sizeRefusals,
  'permission-denied',
  'quota-exceeded',
  'invalid-argument',
]);

/**
 * `SendQueue` decides when a batch is sent. Each client has its own, because each simulated process of the test cluster
 * has its own clock.
 */
const sendQueues = new WeakMap<QuorateClient, SendQueue>();

/**
 * Resolves when the next batch should be sent, which is after the program has made the calls that it starts together.
 * `SendQueue` chooses that moment, so that a batch need not wait behind code that computes.
 */
async function nextSend(client: QuorateClient): Promise<void> {
  const queue = sendQueues.get(client) ?? new SendQueue(() => performance.now());
  sendQueues.set(client, queue);
  // The timer is for the test cluster. It does not simulate `setImmediate`, so much simulated time could pass before
  // that fires.
  await Promise.race([new Promise<void>((resolve) => queue.add(resolve)), sleep(1)]);
}
