/** `@quorate/grpc/send-queue`: decides when the requests of this process's clients leave. */
import { AsyncResource } from 'node:async_hooks';
import { performance } from 'node:perf_hooks';
import { nextTick } from 'node:process';
import { setImmediate } from 'node:timers';

/** Each pause of this length between two sends earns an early run. */
const earnMs = 10;
/** The most early runs that can be saved up. This many callbacks of one long iteration send their requests at once. */
const savedMax = 16;

type Waiting = { readonly send: () => void; readonly context: AsyncResource };

/**
 * Each layer of a client collects requests, and leaves a callback here that passes them to the layer below. One run
 * calls all of them in order, including those that are added meanwhile, so a request passes all layers at once.
 *
 * A run is due at the end of the event loop's iteration, so that the requests of all its callbacks share a message. But
 * the program may compute for long before that. So the run comes early, when the present callback and its promises have
 * ended. Only pauses earn early runs, so a loop with long iterations has them, and a quick, busy loop has none.
 */
export class SendQueue {
  readonly #nowMs: () => number;
  readonly #sends: Waiting[] = [];
  readonly #flushes: Waiting[] = [];
  /** When the next run is due. */
  #due: 'never' | 'iteration' | 'early' | 'now' = 'never';
  #saved = savedMax;
  #askedMs = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Calls `send` in the next run, in the present asynchronous context. */
  add(send: () => void): void {
    this.#push(this.#sends, send);
  }

  /** Like `add`, for the lowest layer. It comes last, so that one system call carries everything. */
  addFlush(flush: () => void): void {
    this.#push(this.#flushes, flush);
  }

  /** Grants an early run, for a request that must not wait for the program's next step. */
  hurry(): void {
    this.#saved ||= 1;
  }

  #push(list: Waiting[], send: () => void): void {
    list.push({ send, context: new AsyncResource('QuorateSend') });
    if (this.#due === 'never') this.#schedule();
    if (this.#due !== 'iteration' || !this.#takeEarlyRun()) return;
    this.#due = 'early';
    // If Jest fakes `nextTick`, the run at the end of the iteration remains.
    void Promise.resolve().then(() => nextTick(this.#run));
  }

  #schedule(): void {
    this.#due = 'iteration';
    setImmediate(this.#run);
  }

  #takeEarlyRun(): boolean {
    const nowMs = this.#nowMs();
    const earned = Math.floor(Math.max(0, nowMs - this.#askedMs) / earnMs);
    this.#saved = Math.min(savedMax, this.#saved + earned);
    this.#askedMs = nowMs;
    if (this.#saved === 0) return false;
    this.#saved -= 1;
    return true;
  }

  readonly #run = (): void => {
    this.#due = 'now';
    try {
      for (let next; (next = this.#sends.shift() ?? this.#flushes.shift()) !== undefined; )
        next.context.runInAsyncScope(next.send);
    } finally {
      this.#due = 'never';
      if (this.#sends.length + this.#flushes.length > 0) this.#schedule();
    }
  };
}

/** All clients of a process share the queue, because they share its event loop. */
export const sendQueue: SendQueue = new SendQueue(() => performance.now());
