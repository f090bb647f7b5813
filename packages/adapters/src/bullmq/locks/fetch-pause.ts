import { pause } from '../runner/outages.ts';

const fetchPauseMs = 1_000;

const pausesByClient = new WeakMap<object, FetchPause>();

/**
 * Pauses the fetches of all workers of one client for a second. This is unrelated to BullMQ's `queue.pause`.
 *
 * The check for stalled jobs takes a job away only after it has seen the store answer quickly. If processors block the
 * event loop back to back, no answer seems quick. So the check requests a fetch pause after each block. The pause also
 * lets the store work if this process hosts it.
 */
export class FetchPause {
  /** Returns the client's instance, which all backend factories with that client share. */
  static of(client: object): FetchPause {
    const fetchPause = pausesByClient.get(client) ?? new FetchPause();
    pausesByClient.set(client, fetchPause);
    return fetchPause;
  }

  /** The checks for stalled jobs that have requested a pause since the last pause began. */
  readonly #checks = new Set<object>();
  #running: Promise<void> | null = null;

  get isRequested(): boolean {
    return this.#checks.size > 0 || this.#running !== null;
  }

  request(check: object): void {
    this.#checks.add(check);
  }

  withdraw(check: object): void {
    this.#checks.delete(check);
  }

  /** Resolves when the pause is over. Concurrent fetches wait for the same pause. */
  async wait(): Promise<void> {
    await (this.#running ??= this.#run().then(() => void (this.#running = null)));
  }

  /**
   * A job that was fetched just before the pause can block the event loop for the whole pause, which is then wasted. So
   * a second pause may follow at once. There is no third, because other code may block the event loop for ever.
   */
  async #run(): Promise<void> {
    for (let round = 0; round < 2 && this.#checks.size > 0; round += 1) {
      this.#checks.clear();
      await pause(fetchPauseMs);
    }
  }
}
