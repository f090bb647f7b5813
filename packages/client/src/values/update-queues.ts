import { toBytes } from '../bytes.ts';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { Reservation } from '../calls/reservation.ts';
import { defer } from '../clock.ts';
import { QuorateError } from '../quorate-error.ts';
import { LocalQueues, type QueueEntry, queueNameOf } from '../transact/local-queues.ts';

/** The pending updates of one key. */
type Updates = {
  readonly reservations: Set<Reservation>;
  /**
   * Whether an update's function has awaited I/O or a timer. From then on, no update reserves the key: the function may
   * be awaiting a write that a reservation would block.
   */
  isStalled: boolean;
};

/**
 * The pending updates of each root client. All its views and namespaces share them, because they may use the same keys.
 */
const updatesOf = new WeakMap<Caller, Map<string, Updates>>();

/** Runs the updates of a key in call order, relative to each other and to the client's other writes. */
export class UpdateQueues {
  readonly #caller: Caller;
  readonly #updates: Map<string, Updates>;

  constructor(caller: Caller) {
    this.#caller = caller;
    this.#updates = updatesOf.get(caller.root) ?? new Map();
    updatesOf.set(caller.root, this.#updates);
  }

  async run<Result>(
    key: string,
    options: CallOptions,
    update: (reservation: Reservation, entry: QueueEntry) => Promise<Result>,
  ): Promise<Result> {
    const name = queueNameOf(this.#caller, toBytes(key));
    const updates = this.#updates.get(name) ?? { reservations: new Set<Reservation>(), isStalled: false };
    this.#updates.set(name, updates);
    using reservation = new Reservation(this.#caller, [key]);
    updates.reservations.add(reservation);
    const queues = LocalQueues.of(this.#caller);
    const entry = queues.enter([name], true);
    // Release the reservation if it could block a stalled update's function or the commit of an earlier transaction.
    if (updates.isStalled || entry.followsTransaction) reservation[Symbol.dispose]();
    let isFinished = false;
    try {
      const isReached = entry.behind === 0 || (await queues.reach(this.#caller, entry, options, key));
      // Do not time out behind a transaction. It may be waiting for other keys, so its delay does not indicate an
      // outage.
      if (!isReached && !entry.followsTransaction) throw this.#late(key, options);
      await reservation.reached(options);
      const result = await update(reservation, entry);
      isFinished = true;
      return result;
    } finally {
      updates.reservations.delete(reservation);
      if (updates.reservations.size === 0) this.#updates.delete(name);
      queues.leave(entry, isFinished);
    }
  }

  /**
   * Awaits the result of the running update's function. If the result is still pending after this iteration of the
   * event loop, the function may be waiting for a write to its own key. To avoid a deadlock, all updates of the key
   * then release their reservations.
   */
  async awaitChange<Value>(key: string, changed: Value | Promise<Value>): Promise<Value> {
    const updates = this.#updates.get(queueNameOf(this.#caller, toBytes(key))) as Updates;
    let isPending = true;
    defer(this.#caller.settings.clock, () => {
      if (!isPending || updates.isStalled) return;
      updates.isStalled = true;
      for (const reservation of updates.reservations) reservation[Symbol.dispose]();
    });
    try {
      return await changed;
    } finally {
      isPending = false;
    }
  }

  #late(key: string, { timeoutMs = this.#caller.settings.timeoutMs }: CallOptions): QuorateError {
    const message = `no earlier update of ${JSON.stringify(key)} has succeeded within ${timeoutMs} ms`;
    const hint = 'Check the cluster, and that no update awaits another update of its own key.';
    return new QuorateError('deadline-exceeded', message, { key, hint });
  }
}
