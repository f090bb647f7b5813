import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { integer } from '../calls/client-options.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { QuorateError } from '../quorate-error.ts';

/** The updates that wait for one key, in order, and how many the cluster has finished. */
type Queue = { readonly turns: Set<AbortController>; finished: number };

/** Runs the updates of one client on one key one after the other, because they would only conflict with each other. */
export class UpdateQueues {
  readonly #caller: Caller;
  readonly #queues = new Map<string, Queue>();
  #waiting = 0;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  async run<Result>(key: string, options: CallOptions, update: () => Promise<Result>): Promise<Result> {
    const running = this.#queues.get(key);
    const queue = running ?? { turns: new Set<AbortController>(), finished: 0 };
    if (running === undefined) this.#queues.set(key, queue);
    else await this.#awaitTurn(key, queue, options);
    try {
      const result = await update();
      queue.finished += 1;
      return result;
    } finally {
      const [next] = queue.turns;
      if (next === undefined) this.#queues.delete(key);
      else queue.turns.delete(next);
      next?.abort();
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
