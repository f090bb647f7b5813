/** The messages of a stream without a socket that were not read yet. It has one reader. The sender limits their number. */
export class Inbox implements AsyncIterable<readonly Uint8Array[]> {
  readonly waiting: Uint8Array[] = [];
  #isEnded = false;
  #wake: (() => void) | null = null;

  add(message: Uint8Array): void {
    if (!this.#isEnded) this.waiting.push(message);
    this.#wake?.();
  }

  end(): void {
    this.#isEnded = true;
    this.#wake?.();
  }

  /** Waits for a message or for the end. */
  async hasMore(): Promise<boolean> {
    if (this.waiting.length === 0 && !this.#isEnded) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    return this.waiting.length > 0;
  }

  /** Yields together what has arrived together. */
  async *[Symbol.asyncIterator](): AsyncGenerator<readonly Uint8Array[], void, undefined> {
    while (await this.hasMore()) yield this.waiting.splice(0);
  }
}
