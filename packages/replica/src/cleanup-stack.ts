import { messageOf } from '@quorate/protocol/realms';

type Cleanup = () => void | Promise<void>;

/** Closes things in the reverse order of their opening. A subset of `AsyncDisposableStack`, which Node.js 22 lacks. */
export class CleanupStack implements AsyncDisposable {
  #cleanups: Cleanup[] = [];

  defer(cleanup: Cleanup): void {
    this.#cleanups.push(cleanup);
  }

  /** Defers the cleanup of a value, and returns the value. */
  adopt<Value>(value: Value, cleanup: (value: Value) => void | Promise<void>): Value {
    this.defer(async () => cleanup(value));
    return value;
  }

  /** Hands all cleanups to a new stack, so that they outlive the scope of this one. */
  move(): CleanupStack {
    const moved = new CleanupStack();
    moved.#cleanups = this.#cleanups.splice(0);
    return moved;
  }

  /** Runs each cleanup once, even if others fail. Rejects with the error, or with an `AggregateError` of several. */
  async disposeAsync(): Promise<void> {
    const errors: unknown[] = [];
    for (const cleanup of this.#cleanups.splice(0).toReversed()) {
      try {
        await cleanup();
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length === 1) throw errors[0];
    if (errors.length > 1) throw new AggregateError(errors, errors.map(messageOf).join('; '));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.disposeAsync();
  }
}
