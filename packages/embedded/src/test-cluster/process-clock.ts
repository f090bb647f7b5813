import { AsyncLocalStorage } from 'node:async_hooks';
import { nextTick } from 'node:process';
import { ClientClock, type SimulatedClock } from '@quorate/simulator/cluster';
import type { SimulatedTime } from './simulated-time.ts';
import type { TestClock } from './test-cluster.ts';
import { optionsOf } from './test-options.ts';

/** The clock of a simulated process, for its client and for the code of the test. */
export class ProcessClock extends ClientClock implements TestClock {
  readonly #time: SimulatedTime;

  constructor(clock: SimulatedClock, time: SimulatedTime) {
    super(clock);
    this.#time = time;
  }

  /** The client calls it for the pause before a retry. */
  setRetryTimer(delayMs: number, callback: () => void): () => void {
    const cancel = this.setTimer(delayMs, callback);
    const endPause = this.#time.passPause(delayMs);
    return () => {
      cancel();
      endPause();
    };
  }

  override defer(callback: () => void): void {
    super.defer(callback);
    this.#time.passPause(0);
  }

  override setTimer(delayMs: number, callback: () => void): () => void {
    const bound = AsyncLocalStorage.bind(callback);
    return super.setTimer(delayMs, () => {
      try {
        bound();
      } catch (error) {
        // As with a timer of Node.js, nobody can catch it. It must not look like a fault of the simulation.
        nextTick(() => {
          throw error;
        });
      }
    });
  }

  /** Like `AbortSignal.timeout`. */
  timeoutSignal(delayMs: number): AbortSignal {
    const controller = new AbortController();
    const reason = new DOMException('The operation was aborted due to timeout', 'TimeoutError');
    this.setTimer(delayMs, () => controller.abort(reason));
    return controller.signal;
  }

  readonly sleep: TestClock['sleep'] = async (ms, options = {}, surplus?: unknown) => {
    optionsOf.sleep.check('clock.sleep', options, surplus);
    const { signal } = options;
    signal?.throwIfAborted();
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = this.setTimer(ms, resolve);
    const stop = (): void => resolve();
    signal?.addEventListener('abort', stop);
    await promise;
    signal?.removeEventListener('abort', stop);
    cancel();
    signal?.throwIfAborted();
  };
}
