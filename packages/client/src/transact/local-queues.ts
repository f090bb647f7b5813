import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { integer } from '../client-options.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { QuorateError } from '../quorate-error.ts';
import { toKeyText } from './key-text.ts';

/** The entries for one name, in order; how many of them are no updates; and how many the cluster has finished. */
type Queue = { readonly entries: Set<QueueEntry>; transactions: number; finished: number };

/** A transaction in the queues of its names. */
export type QueueEntry = {
  readonly names: readonly string[];
  readonly isUpdate: boolean;
  /** Whether an entry before it is no update. */
  followsTransaction: boolean;
  /** The number of queues in which it is not the first. */
  behind: number;
  /** Aborted when it has become the first in all. */
  first: AbortController | null;
};

export function queueNameOf(caller: Caller, key: Uint8Array): string {
  return toKeyText(caller.wholeKey(key));
}

const queuesOf = new WeakMap<object, LocalQueues>();

/**
 * Runs the transactions and updates of one client that write the same key one after the other, because they would only conflict
 * with each other. So the client takes one place in the cluster's queue, and not thousands. An entry joins all its queues at
 * once, so no two entries wait for each other.
 */
export class LocalQueues {
  /** A client and its namespaces have the same. */
  static of({ root }: Caller): LocalQueues {
    const queues = queuesOf.get(root) ?? new LocalQueues();
    queuesOf.set(root, queues);
    return queues;
  }

  readonly #queues = new Map<string, Queue>();
  #waiting = 0;

  /** `leave` must follow. */
  enter(names: Iterable<string>, isUpdate: boolean): QueueEntry {
    const entry: QueueEntry = {
      names: [...new Set(names)],
      isUpdate,
      followsTransaction: false,
      behind: 0,
      first: null,
    };
    for (const name of entry.names) {
      const queue = this.#queues.get(name) ?? { entries: new Set(), transactions: 0, finished: 0 };
      if (queue.entries.size > 0) entry.behind += 1;
      if (queue.transactions > 0) entry.followsTransaction = true;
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
      if (isFinished) queue.finished += 1;
      const [next] = queue.entries;
      if (next === undefined) this.#queues.delete(name);
      else if (first === entry && (next.behind -= 1) === 0) next.first?.abort();
    }
  }

  /**
   * Waits until the entry is the first, as long as its queues move. Resolves to false if they have stood still for `timeoutMs`,
   * as in an outage. Rejects with `client-overloaded`, `cancelled` or `client-closed`.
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
    // One signal with the listeners of many updates would warn of a leak.
    using own = new LinkedSignal(signal);
    const finished = (): number =>
      entry.names.reduce((sum, name) => sum + (this.#queues.get(name) as Queue).finished, 0);
    this.#waiting += 1;
    try {
      for (let before = finished(); ; before = finished()) {
        if (!caller.isClosed) await sender.pauses.wait(limitMs, first.signal, own.signal);
        if (first.signal.aborted) return true;
        sender.pauses.throwIfEnded(signal, { outcome: 'none' });
        if (finished() === before) return false;
      }
    } finally {
      this.#waiting -= 1;
    }
  }
}
