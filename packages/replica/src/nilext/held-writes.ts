import { type Key, type KeyRange, toKey } from '@quorate/kv';
import type { DurableWrite, SessionStamp } from '@quorate/protocol';
import { PendingKeys } from './pending-keys.ts';

/** How far a client's clock may be ahead of the member's, in microseconds. */
const clockAheadMaxUs = 1_000_000;
/** The most writes, and bytes of writes, that wait to be appended to the log. */
const writesMax = 8_192;
const bytesMax = 4 * 1024 * 1024;
/** A larger write gains little by a saved round trip. */
const writeMaxBytes = 256 * 1024;
/** The size of a write apart from its key, its value and its user name. */
const overheadBytes = 64;

/** A write that this member has in its durability log, and that is not applied yet. */
export type HeldWrite = {
  readonly write: DurableWrite;
  readonly stamp: SessionStamp;
  readonly key: Key;
  readonly bytes: number;
  readonly sinceMs: number;
  /** Resolves when it is on the disk. */
  readonly durable: Promise<void>;
};

/** Waits for writes to be applied. */
export type Settlement = { readonly left: Set<HeldWrite>; readonly settled: () => void };

/** The writes that are durable on this member, and are not in the log or are not applied yet. */
export class HeldWrites {
  readonly #writes = new Map<string, HeldWrite>();
  readonly #keys = new PendingKeys(clockAheadMaxUs);
  readonly #settlements = new Set<Settlement>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  get size(): number {
    return this.#writes.size;
  }

  /** All writes, in the order in which they arrived. */
  all(): Iterable<HeldWrite> {
    return this.#writes.values();
  }

  get(stamp: SessionStamp): HeldWrite | undefined {
    return this.#writes.get(identityOf(stamp));
  }

  /**
   * Whether there is room for a write, and it is newer than all held writes on its key. `nowUs` is the member's clock.
   */
  accepts(key: Key, timestamp: number, bytes: number, nowUs: number): boolean {
    const hasRoom =
      bytes <= writeMaxBytes && this.#writes.size < writesMax && this.#bytes + bytes <= bytesMax;
    return hasRoom && this.#keys.accepts(key, timestamp, nowUs);
  }

  add(held: HeldWrite): void {
    this.#writes.set(identityOf(held.stamp), held);
    this.#keys.add(held.key, held.write.timestamp);
    this.#bytes += held.bytes;
  }

  /** Removes a write that is applied or refused, and returns it. Null if it is not held. */
  remove(stamp: SessionStamp): HeldWrite | null {
    const held = this.get(stamp);
    if (held === undefined) return null;
    this.#writes.delete(identityOf(stamp));
    this.#keys.remove(held.key);
    this.#bytes -= held.bytes;
    for (const settlement of this.#settlements) {
      settlement.left.delete(held);
      if (settlement.left.size > 0) continue;
      this.#settlements.delete(settlement);
      settlement.settled();
    }
    return held;
  }

  /** The writes on these keys, or all. */
  within(keys: readonly KeyRange[] | 'everything'): HeldWrite[] {
    if (this.#writes.size === 0) return [];
    const all = [...this.#writes.values()];
    if (keys === 'everything') return all;
    return all.filter(({ key }) =>
      keys.some(({ start, end }) => key >= start && (end === null || key < end)),
    );
  }

  /** Calls `settled` when none of the writes is held any more. Cancel it with `forget`. */
  await(writes: readonly HeldWrite[], settled: () => void): Settlement {
    const settlement = { left: new Set(writes), settled };
    this.#settlements.add(settlement);
    return settlement;
  }

  forget(settlement: Settlement): void {
    this.#settlements.delete(settlement);
  }
}

/**
 * The key of a put or a deletion. Null for anything else, and for a write whose client awaits a result, or that may be
 * refused when it is applied.
 */
export function keyOf({ write }: DurableWrite): Key | null {
  const operation = write?.operation;
  if (operation?.$case === 'put') {
    const { key, lease, prevKv, ignoreValue, ignoreLease } = operation.put;
    return lease !== 0n || prevKv || ignoreValue || ignoreLease ? null : toKey(key);
  }
  if (operation?.$case !== 'deleteRange') return null;
  const { key, rangeEnd, prevKv } = operation.deleteRange;
  return rangeEnd.length > 0 || prevKv ? null : toKey(key);
}

/** The bytes that a write takes in a message, roughly. */
export function sizeOf({ write }: DurableWrite): number {
  const operation = write?.operation;
  const keyBytes = operation?.$case === 'deleteRange' ? operation.deleteRange.key.length : 0;
  const dataBytes =
    operation?.$case === 'put' ? operation.put.key.length + operation.put.value.length : keyBytes;
  // UTF-8 takes up to three bytes for each unit of a string.
  return dataBytes + 3 * (write?.author?.user.length ?? 0) + overheadBytes;
}

/** The longest prefix of `writes` that fits into `maxBytes`, but at least one write. */
export function firstOf(writes: readonly DurableWrite[], maxBytes: number): readonly DurableWrite[] {
  let bytes = 0;
  const end = writes.findIndex((write, position) => {
    bytes += sizeOf(write);
    return position > 0 && bytes > maxBytes;
  });
  return end === -1 ? writes : writes.slice(0, end);
}

function identityOf({ session, sequence }: SessionStamp): string {
  return `${session}/${sequence}`;
}
