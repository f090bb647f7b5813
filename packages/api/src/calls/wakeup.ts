/** Wakes one waiter. If `wake` is called first, the next `wait` returns at once. */
export class Wakeup {
  #isWoken = false;
  #resolve: (() => void) | null = null;

  wake(): void {
    if (this.#resolve === null) {
      this.#isWoken = true;
      return;
    }
    this.#resolve();
    this.#resolve = null;
  }

  async wait(): Promise<void> {
    if (!this.#isWoken) {
      await new Promise<void>((resolve) => {
        this.#resolve = resolve;
      });
    }
    this.#isWoken = false;
  }
}
