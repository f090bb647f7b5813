import type { Key } from '@quorate/kv';
import { assert } from '@quorate/raft';

/** The writes on one key that are pending. */
type PendingKey = {
  count: number;
  /** The highest timestamp since the key became pending. */
  newest: number;
};

/**
 * Decides which one-round-trip writes a member accepts. A write is pending from its acceptance until it is applied. The
 * member refuses a write that is not newer than every pending one on its key; the client then sends it to the leader.
 *
 * That makes the order of the timestamps safe at a change of leaders. If a write is complete, a fast quorum has it.
 * While it is pending, those members refuse all older writes on its key, so too few members accept an older write for
 * `recoverOperations` to take it.
 *
 * All operations take constant time. The memory is bounded by the number of pending writes.
 */
export class PendingKeys {
  readonly #aheadMax: number;
  readonly #keys = new Map<Key, PendingKey>();

  /**
   * `aheadMax` is how far a timestamp may be ahead of the member's clock, in microseconds. Without a limit, one client
   * with a wrong clock would make the writes of all others slow.
   */
  constructor(aheadMax: number) {
    this.#aheadMax = aheadMax;
  }

  /** The number of keys with pending writes. */
  get size(): number {
    return this.#keys.size;
  }

  /** Whether a write may be accepted. `now` is the member's clock. All times are in microseconds since 1970. */
  accepts(key: Key, timestamp: number, now: number): boolean {
    if (timestamp > now + this.#aheadMax) return false;
    const pending = this.#keys.get(key);
    return pending === undefined || timestamp > pending.newest;
  }

  /** Notes a write that is pending now. After a restart, all writes of the durability log are added, in any order. */
  add(key: Key, timestamp: number): void {
    const pending = this.#keys.get(key);
    if (pending === undefined) {
      this.#keys.set(key, { count: 1, newest: timestamp });
    } else {
      pending.count += 1;
      pending.newest = Math.max(pending.newest, timestamp);
    }
  }

  /** Forgets a write on the key, because it is applied. Call it once for each `add`. */
  remove(key: Key): void {
    const pending = this.#keys.get(key);
    assert(pending !== undefined, 'only a pending write is removed');
    pending.count -= 1;
    if (pending.count === 0) this.#keys.delete(key);
  }
}
