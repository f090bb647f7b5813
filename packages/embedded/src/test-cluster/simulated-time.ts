import { AsyncLocalStorage } from 'node:async_hooks';
import { channel } from 'node:diagnostics_channel';
import { setImmediate } from 'node:timers';
import type { BackgroundMessage } from '@quorate/client';
import { Kernel } from '@quorate/simulator/cluster';

/** Time passes by itself for this long after the test has last done something with the cluster. */
const unattendedMaxMs = 30 * 60 * 1000;
/** After this many events, Node.js can turn to timers and I/O of the real world. */
const burstEvents = 256;

const backgroundChannel = channel('quorate:background');

/**
 * Lets simulated time pass while the code of the test waits.
 *
 * An event comes only after all promise reactions of the event before it. So the code of the test always runs to its next
 * `await`, and how fast it runs does not matter.
 */
export class SimulatedTime {
  readonly kernel = new Kernel('allowed');
  readonly #isAutomatic: boolean;
  /** Keeps the events of members apart from the code of the test that lets time pass. */
  readonly #outside = AsyncLocalStorage.snapshot();
  /** Called when time has stopped because nothing came of waiting. */
  readonly #onStandstill: (waitedMs: number) => void;
  /** True in the work that a client does by itself, such as the renewals of a lease. */
  readonly #inBackground = new AsyncLocalStorage<boolean>();
  #untilUs = 0;
  /** How many calls and others wait for something to happen. */
  #waiting = 0;
  #isRunning = false;
  #isStopped = false;

  constructor(isAutomatic: boolean, onStandstill: (waitedMs: number) => void) {
    this.#isAutomatic = isAutomatic;
    this.#onStandstill = onStandstill;
    if (isAutomatic) return;
    // A call waits for its login, although that serves other calls, too.
    backgroundChannel.bindStore(
      this.#inBackground,
      (message) => (message as BackgroundMessage).name !== 'login' || this.#inBackground.getStore() === true,
    );
  }

  /** Resolves after `ms`. */
  async advance(ms: number): Promise<void> {
    this.attend(ms);
    await this.during(
      new Promise<void>((resolve) => {
        this.kernel.schedule(ms * 1000, resolve);
      }),
    );
  }

  /** Lets time pass until the promise settles. */
  async during<Result>(work: Promise<Result>): Promise<Result> {
    this.#waiting += 1;
    // Clients also call by themselves, for example to renew a lease. That must not keep time going for ever.
    if (!this.#isRunning) this.attend();
    try {
      return await work;
    } finally {
      this.#waiting -= 1;
    }
  }

  /**
   * Lets time pass while a call pauses for `ms`, or until the result is called. Pauses of background work do not count, because
   * they go on for as long as an outage lasts.
   */
  passPause(ms: number): () => void {
    if (this.#isAutomatic || this.#inBackground.getStore() === true) return () => undefined;
    const { promise, resolve } = Promise.withResolvers<void>();
    // The timer of the pause itself never fires if its process is killed.
    this.kernel.schedule(Math.ceil(ms * 1000), resolve);
    void this.during(promise);
    return resolve;
  }

  /** Must be called when the test does something with the cluster that takes `ms`. */
  attend(ms = 0): void {
    const untilUs = this.kernel.nowUs + (ms + unattendedMaxMs) * 1000;
    this.#untilUs = Math.max(this.#untilUs, untilUs);
    if (!this.#isRunning && !this.#isStopped && this.#mayPass) void this.#outside(() => this.#run());
  }

  /** Ends time. What waits for it never happens. */
  stop(): void {
    this.#isStopped = true;
    backgroundChannel.unbindStore(this.#inBackground);
    this.#inBackground.disable();
  }

  get #mayPass(): boolean {
    return this.#isAutomatic || this.#waiting > 0;
  }

  /** Rejects if the code of a member breaks an assertion, which nobody catches, so that the test fails. */
  async #run(): Promise<void> {
    const { kernel } = this;
    this.#isRunning = true;
    while (this.#mayPass && !this.#isStopped && kernel.nowUs < this.#untilUs) {
      const lastEvent = kernel.eventCount + burstEvents;
      const isOver = (): boolean => this.#isStopped || !this.#mayPass || kernel.eventCount >= lastEvent;
      await kernel.run(this.#untilUs, isOver);
      await new Promise<void>((resolve) => {
        setImmediate(resolve);
      });
    }
    this.#isRunning = false;
    if (kernel.nowUs >= this.#untilUs) this.#onStandstill(unattendedMaxMs);
  }
}
