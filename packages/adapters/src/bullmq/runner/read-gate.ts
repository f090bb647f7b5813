import { QuorateError } from '@quorate/client';

/** That leaves room for the client's other calls, and even the largest jobs arrive within the timeout of a request. */
const weightMax = 256;
const waitingMax = 250_000;

type Waiting = PromiseWithResolvers<void> & { readonly weight: number; readonly number: number };

/** Limits the queries that run at once, because BullMQ starts one for each job of a list. The others wait in order. */
export class ReadGate {
  readonly #waiting = new Set<Waiting>();
  #arrived = 0;
  #weight = 0;

  /** `weight` is the number of keys of a batch, or 1 for another query. The query's timeout should begin when it runs. */
  async run<Result>(weight: number, query: () => Promise<Result>): Promise<Result> {
    if (this.#waiting.size >= waitingMax)
      throw new QuorateError('client-overloaded', `${waitingMax} reads of queues are waiting already`);
    const waiting: Waiting = { ...Promise.withResolvers(), weight, number: this.#arrived++ };
    this.#waiting.add(waiting);
    this.#admit();
    await waiting.promise;
    const arrived = this.#arrived;
    try {
      return await query();
    } catch (error) {
      // Queries that have waited through this whole failure would each wait as long again.
      if (error instanceof QuorateError && error.isOutage) this.#rejectBefore(arrived, error);
      throw error;
    } finally {
      this.#weight -= weight;
      this.#admit();
    }
  }

  #admit(): void {
    for (const waiting of this.#waiting) {
      if (this.#weight + waiting.weight > weightMax) return;
      this.#waiting.delete(waiting);
      this.#weight += waiting.weight;
      waiting.resolve();
    }
  }

  #rejectBefore(number: number, error: QuorateError): void {
    for (const waiting of this.#waiting) {
      if (waiting.number >= number) return;
      this.#waiting.delete(waiting);
      waiting.reject(error);
    }
  }
}
