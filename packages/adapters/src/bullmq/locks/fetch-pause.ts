import { pause } from '../runner/outages.ts';

const fetchPauseMs = 1_000;

const pausesByClient = new WeakMap<object, FetchPause>();

/**
 * Jobs that block the event loop back to back leave a check for stalled jobs no time to see the store answer quickly. Such a
 * check asks for a breather after each block: a pause of a second in the claims of the process. That also frees a store that the process hosts.
 */
export class FetchPause {
  /** The factories of one client share an instance. */
  static of(client: object): FetchPause {
    const fetchPause = pausesByClient.get(client) ?? new FetchPause();
    pausesByClient.set(client, fetchPause);
    return fetchPause;
  }

  /** The checks that have asked since the last breather began. */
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

  /** All claims share one breather. */
  async wait(): Promise<void> {
    await (this.#running ??= this.#run().then(() => void (this.#running = null)));
  }

  /** A job that was claimed just before can block through the breather, so that is repeated. Only once, because other code may block for ever. */
  async #run(): Promise<void> {
    for (let round = 0; round < 2 && this.#checks.size > 0; round += 1) {
      this.#checks.clear();
      await pause(fetchPauseMs);
    }
  }
}
