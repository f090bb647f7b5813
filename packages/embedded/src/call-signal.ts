type Parent = Pick<AbortSignal, 'aborted'> & {
  addEventListener(type: 'abort', listener: () => void): void;
  removeEventListener(type: 'abort', listener: () => void): void;
};

/**
 * Tells calls that they are cancelled, also when one of its parents is aborted. One signal can serve thousands of calls:
 * it adds a listener at once, whereas an `AbortSignal` compares it with all that it has.
 */
export class CallSignal {
  readonly #parents: readonly Parent[];
  readonly #listeners = new Set<() => void>();
  #aborted: boolean;

  constructor(...parents: readonly Parent[]) {
    this.#parents = parents;
    this.#aborted = parents.some(({ aborted }) => aborted);
    for (const parent of parents) parent.addEventListener('abort', this.abort);
  }

  get aborted(): boolean {
    return this.#aborted;
  }

  /** Each listener is called at most once. */
  addEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners.add(listener);
  }

  removeEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners.delete(listener);
  }

  readonly abort = (): void => {
    this.#aborted = true;
    this.leaveParents();
    const listeners = [...this.#listeners];
    this.#listeners.clear();
    for (const listener of listeners) listener();
  };

  /** Must be called when the calls have ended, unless the signal is aborted. */
  leaveParents(): void {
    for (const parent of this.#parents) parent.removeEventListener('abort', this.abort);
  }
}
