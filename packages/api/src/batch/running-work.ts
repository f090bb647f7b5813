import { Wakeup } from '../calls/wakeup.ts';

/** Runs tasks concurrently, up to a limit on their total weight. */
export class RunningWork {
  readonly #max: number;
  readonly #ended = new Wakeup();
  #weight = 0;

  constructor(max: number) {
    this.#max = max;
  }

  /**
   * Starts `work`, which must not reject. `weight` is a positive integer. Resolves when there is room for more work.
   */
  async start(weight: number, work: () => Promise<unknown>): Promise<void> {
    this.#weight += weight;
    void work().then(() => {
      this.#weight -= weight;
      this.#ended.wake();
    });
    while (this.#weight >= this.#max) await this.#ended.wait();
  }

  /** Resolves when all work has ended. */
  async finish(): Promise<void> {
    while (this.#weight > 0) await this.#ended.wait();
  }
}
