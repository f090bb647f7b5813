import { QuorateError } from '@quorate/client';
import { isTransient, pauseAfter } from '../runner/outages.ts';
import type { QueueKeys, Status } from '../store/layout.ts';
import type { QueueReader } from '../store/queue-reader.ts';

const batchMax = 64;
const pendingMax = 100_000;

export type FinishCheck = {
  readonly queue: QueueKeys;
  readonly id: string;
  /** The earlier calls of the queue, whose writes the check must see. */
  readonly earlier: Promise<void> | undefined;
  /** After this signal, the check no longer waits through an outage. */
  readonly closed: AbortSignal;
};

export type FinishCheckAccess = {
  readInBackground<Result>(
    queue: QueueKeys,
    query: (reader: QueueReader) => Promise<Result>,
  ): Promise<Result>;
};

type Waiting = FinishCheck & PromiseWithResolvers<Status | null>;

/**
 * Reads the statuses with which `waitUntilFinished` begins, through outages. The backend never learns that such a wait has
 * reached its `ttl`, so the reads that pile up in an outage are bounded, and only the first of them probes the store.
 */
export class FinishChecks {
  readonly #access: FinishCheckAccess;
  readonly #waiting = new Set<Waiting>();
  #pending = 0;
  #isReading = false;
  #isInOutage = false;

  constructor(access: FinishCheckAccess) {
    this.#access = access;
  }

  /** Resolves to null if the job is missing. */
  async status(check: FinishCheck): Promise<Status | null> {
    if (this.#pending >= pendingMax)
      throw new QuorateError(
        'client-overloaded',
        `${pendingMax} calls of waitUntilFinished wait for the store already`,
      );
    const waiting = { ...check, ...Promise.withResolvers<Status | null>() };
    this.#pending += 1;
    try {
      await check.earlier;
      this.#waiting.add(waiting);
      if (!this.#isReading) void this.#readAll();
      return await waiting.promise;
    } finally {
      this.#pending -= 1;
    }
  }

  /** In an outage, rejects the checks whose backends are closed. */
  dropClosed(): void {
    for (const check of this.#isInOutage ? this.#waiting : [])
      if (check.closed.aborted && this.#waiting.delete(check)) check.reject(check.closed.reason);
  }

  async #readAll(): Promise<void> {
    this.#isReading = true;
    while (this.#waiting.size > 0) {
      const batch = [...this.#waiting.values().take(this.#isInOutage ? 1 : batchMax)];
      const outage = (await Promise.all(batch.map(async (check) => this.#read(check)))).find(isTransient);
      this.#isInOutage = outage !== undefined;
      this.dropClosed();
      if (outage !== undefined && this.#waiting.size > 0) await pauseAfter(outage);
    }
    this.#isReading = this.#isInOutage = false;
  }

  /** Settles the check, or resolves to the error of an outage. */
  async #read(check: Waiting): Promise<QuorateError | null> {
    try {
      check.resolve(
        await this.#access.readInBackground(check.queue, async (reader) => reader.status(check.id)),
      );
    } catch (error) {
      if (isTransient(error)) return error;
      check.reject(error);
    }
    this.#waiting.delete(check);
    return null;
  }
}
