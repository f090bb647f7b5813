import type { Context } from './context.ts';
import { StopSignals } from './up/stop-signals.ts';

/** Ends a command that runs until it is interrupted: by Ctrl-C in the shell, else by a signal to the process. */
export class Interruption implements Disposable {
  readonly signal: AbortSignal;
  readonly #signals: StopSignals | null;

  constructor({ signal }: Context, otherSignals: readonly NodeJS.Signals[] = []) {
    if (signal !== undefined) {
      this.signal = signal;
      this.#signals = null;
      return;
    }
    const controller = new AbortController();
    this.signal = controller.signal;
    this.#signals = new StopSignals(otherSignals);
    void this.#signals.first.then(() => controller.abort());
  }

  [Symbol.dispose](): void {
    this.#signals?.[Symbol.dispose]();
  }
}
