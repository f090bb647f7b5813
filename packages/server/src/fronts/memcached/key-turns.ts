import { replicaFailure } from '@quorate/api/internal';

/** The most changes of a key at a time, running or waiting. More would wait longer than their clients. */
const changesMax = 1_000;

/** The changes of one key, and when the last of them ends. */
type Queue = { end: Promise<unknown>; changes: number };

/**
 * Lets changes of the same key take turns at this member, because only one can succeed at a time. So only other members
 * get in the way of a change.
 */
export class KeyTurns {
  readonly #queues = new Map<string, Queue>();

  /** Rejects with `overloaded` if too many wait already. */
  async run<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    const queue = this.#queues.get(key) ?? { end: Promise.resolve(), changes: 0 };
    if (queue.changes === changesMax) throw replicaFailure('overloaded');
    this.#queues.set(key, queue);
    queue.changes += 1;
    const result = queue.end.then(work);
    // The next one does not mind whether this one fails.
    queue.end = result.catch(() => undefined);
    try {
      return await result;
    } finally {
      queue.changes -= 1;
      if (queue.changes === 0) this.#queues.delete(key);
    }
  }
}
