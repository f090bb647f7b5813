import { QuorateError } from '@quorate/client';
import { isTransient, pauseAfter } from '../runner/outages.ts';
import type { QueueKeys, Status } from '../store/layout.ts';
import type { QueueReader } from '../store/queue-reader.ts';

const batchMax = 64;
const pendingMax = 100_000;

export type FinishCheck = {
  readonly queue: QueueKeys;
  readonly id: string;
  /** Resolves when the queue's earlier writes have settled. The check waits for this, so that it sees them. */
  readonly earlier: Promise<void> | undefined;
  /** Aborted when the backend closes. The check then rejects in an outage, instead of waiting for the store. */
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
 * Reads a job's status for `waitUntilFinished`, which begins by asking whether the job has finished already. The reads
 * are retried through outages.
 *
 * BullMQ does not tell the backend when such a wait has reached its `ttl`, so reads pile up in an outage. Therefore
 * their number is limited, and only the oldest is retried until the store answers.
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

  /** Resolves to the job's status, or to null if the job does not exist. */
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

  /**
   * Reads one job's status, and settles its check. After a temporary error, it leaves the check waiting, and resolves
   * to that error.
   */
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
