import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { integer } from '../client-options.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { QuorateError } from '../quorate-error.ts';
import { toKeyText } from './key-text.ts';

/**
 * The queue for one name. `transactions` counts the entries that are not updates. `moves` counts signs of progress: an
 * entry has finished, or the cluster has answered a waiting entry.
 */
type Queue = { readonly entries: Set<QueueEntry>; transactions: number; moves: number };

/** A transaction in the queues of its names. */
export type QueueEntry = {
  /** Empty once the entry has left its queues. */
  names: readonly string[];
  readonly isUpdate: boolean;
  /** Whether an earlier entry for the same keys is a transaction rather than an update. */
  followsTransaction: boolean;
  /** The number of queues in which the entry is not the first. */
  behind: number;
  /** Aborted when the entry has become the first in all its queues. */
  first: AbortController | null;
  /** While the entry's callback runs: the start time and the `timeoutMs`. */
  running: { readonly sinceMs: number; readonly limitMs: number } | null;
};

/**
 * Added to the names of slow transactions, so that quick ones do not wait behind them. The character is outside
 * Latin-1, so no encoded key contains it.
 */
export const slowSuffix = '\u{101}';

export function queueNameOf(caller: Caller, key: Uint8Array): string {
  return toKeyText(caller.wholeKey(key));
}

const queuesOf = new WeakMap<object, LocalQueues>();

/**
 * Runs the transactions and updates of one client that write the same key one after the other, because they would only
 * conflict with each other. So the client takes one place in the cluster's queue, and not thousands. An entry joins all
 * its queues at once, so entries cannot deadlock.
 */
export class LocalQueues {
  /** A client and its namespaces share one instance. */
  static of({ root }: Caller): LocalQueues {
    const queues = queuesOf.get(root) ?? new LocalQueues();
    queuesOf.set(root, queues);
    return queues;
  }

  readonly #queues = new Map<string, Queue>();
  #waiting = 0;

  /** Appends an entry to the named queues. The caller must call `leave` later. */
  enter(names: Iterable<string>, isUpdate: boolean): QueueEntry {
    const entry: QueueEntry = {
      names: [...new Set(names)],
      isUpdate,
      followsTransaction: false,
      behind: 0,
      first: null,
      running: null,
    };
    for (const name of entry.names) {
      const queue = this.#queues.get(name) ?? { entries: new Set(), transactions: 0, moves: 0 };
      if (queue.entries.size > 0) entry.behind += 1;
      if (queue.transactions > 0 || this.#queues.has(name + slowSuffix)) entry.followsTransaction = true;
      if (!isUpdate) queue.transactions += 1;
      queue.entries.add(entry);
      this.#queues.set(name, queue);
    }
    return entry;
  }

  leave(entry: QueueEntry, isFinished: boolean): void {
    for (const name of entry.names) {
      const queue = this.#queues.get(name) as Queue;
      const [first] = queue.entries;
      queue.entries.delete(entry);
      if (!entry.isUpdate) queue.transactions -= 1;
      if (isFinished) queue.moves += 1;
      const [next] = queue.entries;
      if (next === undefined) this.#queues.delete(name);
      else if (first === entry && (next.behind -= 1) === 0) next.first?.abort();
    }
    entry.names = [];
  }

  /** Notes that the cluster has answered an entry that awaits its turn, so that the entries behind it keep waiting. */
  noteAnswer({ names }: QueueEntry): void {
    for (const name of names) (this.#queues.get(name) as Queue).moves += 1;
  }

  /**
   * Runs the transaction's callback. The callback may hang, so the entry leaves its queues if it is cancelled, or if
   * the callback outlasts its timeout and a waiting entry gives up.
   */
  async during<Result>(
    { settings }: Caller,
    entry: QueueEntry,
    { timeoutMs, signal }: CallOptions,
    run: () => Promise<Result>,
  ): Promise<Result> {
    using link = signal ? new LinkedSignal(signal) : null;
    link?.signal.addEventListener('abort', () => this.leave(entry, false));
    entry.running = { sinceMs: settings.clock.nowMs(), limitMs: timeoutMs ?? settings.timeoutMs };
    try {
      return await run();
    } finally {
      entry.running = null;
    }
  }

  /** Removes entries from the front of these queues if their callback has outlasted its timeout. */
  #removeHung({ names }: QueueEntry, nowMs: number): void {
    for (const name of names) {
      for (const first of (this.#queues.get(name) as Queue).entries) {
        const { running } = first;
        if (running === null || nowMs - running.sinceMs < running.limitMs) break;
        this.leave(first, true);
      }
    }
  }

  /**
   * Waits until the entry is the first in all its queues. Resolves to false if those queues make no progress for
   * `timeoutMs`, as in an outage. Rejects with `client-overloaded`, `cancelled` or `client-closed`.
   */
  async reach(
    caller: Caller,
    entry: QueueEntry,
    { timeoutMs, signal }: CallOptions,
    key?: string,
  ): Promise<boolean> {
    if (entry.behind === 0) return true;
    const { settings, sender } = caller;
    const limitMs = integer('timeoutMs', timeoutMs ?? settings.timeoutMs, 1);
    if (this.#waiting >= settings.queuedCallsMax) {
      const message = `${this.#waiting} updates are waiting already`;
      throw new QuorateError('client-overloaded', message, key === undefined ? {} : { key });
    }
    const first = (entry.first = new AbortController());
    // Use a separate signal, because Node.js warns of a leak if many updates listen to the same signal.
    using own = new LinkedSignal(signal);
    const moves = (): number =>
      entry.names.reduce((sum, name) => sum + (this.#queues.get(name) as Queue).moves, 0);
    this.#waiting += 1;
    try {
      for (let before = moves(); ; before = moves()) {
        if (!caller.isClosed) await sender.pauses.wait(limitMs, first.signal, own.signal);
        if (first.signal.aborted) return true;
        sender.pauses.throwIfEnded(signal, { outcome: 'none' });
        if (moves() !== before) continue;
        this.#removeHung(entry, settings.clock.nowMs());
        return false;
      }
    } finally {
      this.#waiting -= 1;
    }
  }
}
