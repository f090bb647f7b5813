import type { KeyRange } from '../key-range.ts';
import { type Lease, recentKeysOf } from '../leases/lease-table.ts';
import type { RangeSet } from './range-set.ts';

/** What one user may do. */
export interface Rights {
  mayRead(range: KeyRange): boolean;
  /** The parts of a range that the user may read, in their order. */
  readableParts(range: KeyRange): readonly KeyRange[];
  mayWrite(range: KeyRange): boolean;
  /** Whether the user may write all keys of a lease. */
  mayWriteKeysOf(lease: Lease): boolean;
  /** For users, roles, members and everything else that concerns the whole cluster. */
  readonly mayAdminister: boolean;
}

/** The rights of a user with the role `root`, and of everybody while authentication is off. */
export const allRights: Rights = {
  mayRead: () => true,
  readableParts: (range) => [range],
  mayWrite: () => true,
  mayWriteKeysOf: () => true,
  mayAdminister: true,
};

/** The rights that a user's roles grant together. */
export class GrantedRights implements Rights {
  readonly mayAdminister = false;
  readonly #readable: RangeSet;
  readonly #writable: RangeSet;
  /** The leases that have passed `mayWriteKeysOf`, each with its `attachments` at that check. */
  readonly #checkedLeases = new WeakMap<Lease, number>();

  constructor(readable: RangeSet, writable: RangeSet) {
    this.#readable = readable;
    this.#writable = writable;
  }

  mayRead(range: KeyRange): boolean {
    return this.#readable.covers(range);
  }

  readableParts(range: KeyRange): readonly KeyRange[] {
    return this.#readable.partsOf(range);
  }

  mayWrite(range: KeyRange): boolean {
    return this.#writable.covers(range);
  }

  /** Checks only the keys attached since the last check, because every put with the lease calls this. */
  mayWriteKeysOf(lease: Lease): boolean {
    const keys = recentKeysOf(lease, this.#checkedLeases.get(lease) ?? null);
    for (const key of keys) {
      // Skip detached keys: a restarted member does not know them, and all members must decide alike.
      if (lease.keys.has(key) && !this.#writable.covers({ start: key, end: `${key}\0` })) return false;
    }
    this.#checkedLeases.set(lease, lease.attachments);
    return true;
  }
}
