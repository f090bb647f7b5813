import { QuorateError } from '@quorate/client';

/** The most requests that wait for one key. It is above the client's default limits, which apply to all keys together. */
export const waitingMax = 50_000;
/** The errors that a single request can cause. Nothing has been written after them. */
const refusals: ReadonlySet<string> = new Set(['invalid-argument', 'invalid-value', 'request-too-large']);

/** `hasWaited` says that the requests have arrived while the key's previous batch was under way. */
type Commit<Request, Result> = (requests: readonly Request[], hasWaited: boolean) => Promise<Result[]>;

type Batch<Request, Result> = {
  /** Null once the batch has started. */
  waiting: Request[] | null;
  readonly outcomes: Promise<PromiseSettledResult<Result>[]>;
};

/**
 * Group commit for requests that read and then write one key. A key has one batch under way, and the next batch takes
 * all requests that have arrived meanwhile. So a busy key costs one call of the client at a time.
 */
export class KeyBatcher<Request, Result> {
  readonly #commit: Commit<Request, Result>;
  readonly #latest = new Map<string, Batch<Request, Result>>();

  /** `commit` gets one or more requests for the same key, and returns their results in the same order. */
  constructor(commit: Commit<Request, Result>) {
    this.#commit = commit;
  }

  /** Rejects with the error of the request's batch, or with `client-overloaded` if `waitingMax` requests wait already. */
  async add(key: string, request: Request): Promise<Result> {
    let batch = this.#latest.get(key);
    const waiting = batch?.waiting ?? [];
    if (waiting.length >= waitingMax)
      throw new QuorateError('client-overloaded', `${waitingMax} requests are waiting for one key already`);
    if (!batch?.waiting) batch = this.#open(key, waiting, batch);
    const index = waiting.push(request) - 1;
    const outcome = (await batch.outcomes)[index] as PromiseSettledResult<Result>;
    if (outcome.status === 'rejected') throw outcome.reason;
    return outcome.value;
  }

  #open(key: string, requests: Request[], previous?: Batch<Request, Result>): Batch<Request, Result> {
    const outcomes = Promise.resolve(previous?.outcomes).then(async () => {
      batch.waiting = null;
      const settled = await this.#settle(requests, previous !== undefined);
      if (this.#latest.get(key) === batch) this.#latest.delete(key);
      return settled;
    });
    const batch: Batch<Request, Result> = { waiting: requests, outcomes };
    this.#latest.set(key, batch);
    return batch;
  }

  async #settle(requests: readonly Request[], hasWaited: boolean): Promise<PromiseSettledResult<Result>[]> {
    try {
      return (await this.#commit(requests, hasWaited)).map((value) => ({ status: 'fulfilled', value }));
    } catch (reason) {
      if (requests.length === 1 || !(reason instanceof QuorateError && refusals.has(reason.code)))
        return requests.map(() => ({ status: 'rejected', reason }));
      // Split the batch, so that an invalid request does not fail the valid ones.
      const half = Math.floor(requests.length / 2);
      return [
        ...(await this.#settle(requests.slice(0, half), hasWaited)),
        ...(await this.#settle(requests.slice(half), hasWaited)),
      ];
    }
  }
}
