import { QuorateError } from '@quorate/client';

/** At most 256 small reads run at once, so that the client's other calls are not refused. */
const weightMax = 256;
const waitingMax = 250_000;

type Waiting = PromiseWithResolvers<void> & { readonly weigh: () => number; weight: number };

/**
 * Limits how many queries run at once, because BullMQ starts a query for each job of a list. Further queries wait in
 * order.
 */
export class ReadGate {
  /** The waiting queries by their sequence numbers, which run from `#first` up to, but not including, `#end`. */
  readonly #waiting = new Map<number, Waiting>();
  #first = 0;
  #end = 0;
  #weight = 0;
  #successes = 0;
  readonly #inOutage: 'reject' | 'wait';

  /**
   * `inOutage` says whether the waiting queries are rejected or keep waiting when a running query fails because of an
   * outage.
   */
  constructor(inOutage: 'reject' | 'wait') {
    this.#inOutage = inOutage;
  }

  /**
   * Runs a query as soon as there is room for it. `weigh` is called when the query is next in line, and returns how
   * many small reads it counts as. Start the query's timeout inside `query`, so that the wait does not count.
   */
  async run<Result>(weigh: () => number, query: () => Promise<Result>): Promise<Result> {
    if (this.#waiting.size >= waitingMax)
      throw new QuorateError('client-overloaded', `${waitingMax} reads of queues are waiting already`);
    const waiting: Waiting = { ...Promise.withResolvers(), weigh, weight: 0 };
    this.#waiting.set(this.#end++, waiting);
    this.#admit();
    await waiting.promise;
    const [end, successes] = [this.#end, this.#successes];
    try {
      const result = await query();
      this.#successes += 1;
      return result;
    } catch (error) {
      const isOutage = error instanceof QuorateError && error.isOutage && this.#successes === successes;
      // Also reject the queries that were waiting when this one began. Otherwise each of them would wait for its own timeout.
      if (isOutage && this.#inOutage === 'reject') while (this.#first < end) this.#take().reject(error);
      throw error;
    } finally {
      this.#weight -= waiting.weight;
      this.#admit();
    }
  }

  #admit(): void {
    for (let next; (next = this.#waiting.get(this.#first)); ) {
      next.weight = Math.min(next.weigh(), weightMax);
      if (this.#weight + next.weight > weightMax) return;
      this.#weight += next.weight;
      this.#take().resolve();
    }
  }

  #take(): Waiting {
    const waiting = this.#waiting.get(this.#first) as Waiting;
    this.#waiting.delete(this.#first++);
    return waiting;
  }
}
