import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { integer } from '../client-options.ts';
import { Reservation } from '../calls/reservation.ts';
import { defer } from '../clock.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { QuorateError } from '../quorate-error.ts';

/** The updates that wait for one key, in order, and how many the cluster has finished. */
type Queue = {
  readonly turns: Set<AbortController>;
  finished: number;
  readonly reservations: Set<Reservation>;
  /** Whether a function has waited for something. No update reserves the key then, or it would block those before it. */
  isStalled: boolean;
};

/** Runs the updates of one client on one key one after the other, because they would only conflict with each other. */
export class UpdateQueues {
  readonly #caller: Caller;
  readonly #queues = new Map<string, Queue>();
  #waiting = 0;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  async run<Result>(
    key: string,
    options: CallOptions,
    update: (reservation: Reservation) => Promise<Result>,
  ): Promise<Result> {
    const running = this.#queues.get(key);
    const queue = running ?? {
      turns: new Set<AbortController>(),
      finished: 0,
      reservations: new Set<Reservation>(),
      isStalled: false,
    };
    using reservation = new Reservation(this.#caller, [key]);
    if (queue.isStalled) reservation[Symbol.dispose]();
    queue.reservations.add(reservation);
    using _ = { [Symbol.dispose]: () => void queue.reservations.delete(reservation) };
    if (running === undefined) this.#queues.set(key, queue);
    else await this.#awaitTurn(key, queue, options);
    try {
      await reservation.reached(options);
      const result = await update(reservation);
      queue.finished += 1;
      return result;
    } finally {
      const [next] = queue.turns;
      if (next === undefined) this.#queues.delete(key);
      else queue.turns.delete(next);
      next?.abort();
    }
  }

  /**
   * Awaits what the function of the running update has returned. If that outlasts this turn of the event loop, it may be
   * waiting for a write to its own key, so the updates of the key let other writes pass.
   */
  async awaitChange<Value>(key: string, changed: Value | Promise<Value>): Promise<Value> {
    const queue = this.#queues.get(key) as Queue;
    let isPending = true;
    defer(this.#caller.settings.clock, () => {
      if (!isPending) return;
      queue.isStalled = true;
      for (const reservation of queue.reservations) reservation[Symbol.dispose]();
      queue.reservations.clear();
    });
    try {
      return await changed;
    } finally {
      isPending = false;
    }
  }

  /** Waits as long as the queue moves. So an outage, or an update that awaits another one of its key, ends the wait. */
  async #awaitTurn(key: string, queue: Queue, { timeoutMs, signal }: CallOptions): Promise<void> {
    const { settings, sender } = this.#caller;
    const limitMs = integer('timeoutMs', timeoutMs ?? settings.timeoutMs, 1);
    if (this.#waiting >= settings.queuedCallsMax)
      throw new QuorateError('client-overloaded', `${this.#waiting} updates are waiting already`, { key });
    const turn = new AbortController();
    // One signal with the listeners of many updates would warn of a leak.
    using own = new LinkedSignal(signal);
    queue.turns.add(turn);
    this.#waiting += 1;
    try {
      for (;;) {
        const { finished } = queue;
        if (!this.#caller.isClosed) await sender.pauses.wait(limitMs, turn.signal, own.signal);
        if (turn.signal.aborted) return;
        const message = `no earlier update of ${JSON.stringify(key)} has succeeded within ${limitMs} ms`;
        const hint = 'Check the cluster, and that no update awaits another update of its own key.';
        const late = new QuorateError('deadline-exceeded', message, { key, hint });
        sender.pauses.throwIfEnded(signal, late);
        if (queue.finished === finished) throw late;
      }
    } finally {
      queue.turns.delete(turn);
      this.#waiting -= 1;
    }
  }
}
