import { replicaFailure } from '@quorate/api';

/**
 * The maximum number of running and waiting changes per key. Further changes would wait longer than their clients do.
 */
const changesMax = 1_000;

/** The number of queued changes of one key, and a promise that resolves when the last of them ends. */
type Queue = { end: Promise<unknown>; changes: number };

/**
 * Serializes the changes of each key at this member, because only one concurrent compare-and-swap can succeed. So a
 * change can conflict only with changes at other members.
 */
export class KeyTurns {
  readonly #queues = new Map<string, Queue>();

  /** Rejects with `overloaded` if too many changes of the key are waiting already. */
  async run<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    const queue = this.#queues.get(key) ?? { end: Promise.resolve(), changes: 0 };
    if (queue.changes === changesMax) throw replicaFailure('overloaded');
    this.#queues.set(key, queue);
    queue.changes += 1;
    const result = queue.end.then(work);
    // The next change runs even if this change fails.
    queue.end = result.catch(() => undefined);
    try {
      return await result;
    } finally {
      queue.changes -= 1;
      if (queue.changes === 0) this.#queues.delete(key);
    }
  }
}
