import { Wakeup } from '../calls/wakeup.ts';

/** Work that runs at the same time, up to a limit. */
export class RunningWork {
  readonly #max: number;
  readonly #ended = new Wakeup();
  #count = 0;

  constructor(max: number) {
    this.#max = max;
  }

  /** Starts work that does not reject. Resolves when there is room for more. */
  async start(work: () => Promise<unknown>): Promise<void> {
    this.#count += 1;
    void work().then(() => {
      this.#count -= 1;
      this.#ended.wake();
    });
    while (this.#count >= this.#max) await this.#ended.wait();
  }

  /** Resolves when all work has ended. */
  async finish(): Promise<void> {
    while (this.#count > 0) await this.#ended.wait();
  }
}
