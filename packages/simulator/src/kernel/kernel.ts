import assert from 'node:assert/strict';
import { nextTick } from 'node:process';
import { EventQueue, type ScheduledEvent } from './event-queue.ts';
import { forbidRealWorld, type RealWorld } from './real-world.ts';

/** If a run has more events than this, some code loops without any progress of simulated time. */
const runMaxEvents = 4_000_000;

/** Test frameworks may replace the global function later. */
const { queueMicrotask } = globalThis;

/**
 * The simulated time and the order of all events.
 *
 * After each event, all promise reactions that follow from it run before the next event. For that, `step` runs in the
 * next-tick queue of Node.js. It runs one event, and queues a microtask that puts `step` into the next-tick queue
 * again. Node.js empties the microtask queue before it runs the next tick, so all reactions come first, however long
 * their chains are. This needs no iteration of the event loop, takes much less than a microsecond, and depends only on the
 * order in which promises settle.
 *
 * Times are integer microseconds since the start of the run.
 */
export class Kernel {
  readonly #queue = new EventQueue();
  readonly #realWorld: RealWorld;
  #currentUs = 0;
  #eventsRun = 0;
  #running = false;

  /** With `allowed` there is no limit for the number of events. */
  constructor(realWorld: RealWorld = 'forbidden') {
    this.#realWorld = realWorld;
  }

  get nowUs(): number {
    return this.#currentUs;
  }

  /** The number of events so far. */
  get eventCount(): number {
    return this.#eventsRun;
  }

  /**
   * Calls `run` after `delayUs`, rounded up to a microsecond, and after events that were scheduled for that time
   * earlier.
   */
  schedule(delayUs: number, run: () => void): ScheduledEvent {
    assert(delayUs >= 0 && Number.isFinite(delayUs), `an event cannot happen after ${delayUs} us`);
    return this.#queue.add(this.#currentUs + Math.ceil(delayUs), run);
  }

  cancel(event: ScheduledEvent): void {
    event.run = null;
  }

  /**
   * Runs events until none is left, the time `untilUs` is reached, or `isDone` returns true. `isDone` is called after
   * each event and its reactions. Rejects with any error that an event or `isDone` throws.
   */
  async run(untilUs: number, isDone: () => boolean): Promise<void> {
    assert(!this.#running, 'the kernel is running already');
    this.#running = true;
    const allowRealWorld = forbidRealWorld(this.#realWorld);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const step = (): void => {
      try {
        if (isDone() || !this.#runNext(untilUs)) {
          resolve();
          return;
        }
      } catch (error) {
        reject(error);
        return;
      }
      queueMicrotask(proceed);
    };
    const proceed = (): void => nextTick(step);
    nextTick(step);
    try {
      await promise;
    } finally {
      allowRealWorld();
      this.#running = false;
    }
  }

  /** Runs the next event up to `untilUs`. If there is none, sets the time to `untilUs` and returns false. */
  #runNext(untilUs: number): boolean {
    const timeUs = this.#queue.nextTimeUs();
    if (timeUs === null || timeUs > untilUs) {
      this.#currentUs = Math.max(this.#currentUs, untilUs);
      return false;
    }
    const event = this.#queue.take();
    const run = event?.run;
    assert(event !== null && run !== null && run !== undefined);
    event.run = null;
    this.#currentUs = timeUs;
    this.#eventsRun += 1;
    assert(
      this.#eventsRun <= runMaxEvents || this.#realWorld === 'allowed',
      `more than ${runMaxEvents} events in one run`,
    );
    run();
    return true;
  }
}
