import { decodeCommand, type Store } from '@quorate/kv';
import { tellEffects } from '@quorate/protocol';
import type { Entry } from '@quorate/raft';

/**
 * Finds the leases that are revoked and granted again in the part of the leader's log that is not applied yet. Ends and
 * checkpoints name a lease by its id, so behind such a grant they would hit the new lease.
 *
 * Entries are decoded only when the leader decides about a lease.
 */
export class UnappliedGrants {
  readonly #store: Pick<Store, 'lease' | 'appliedIndex'>;
  #unread: (readonly Entry[])[] = [];
  /** By lease id, the index of the last entry that may grant it, and of the last that may end it. */
  readonly #grants = new Map<bigint, number>();
  readonly #ends = new Map<bigint, number>();

  constructor(store: Pick<Store, 'lease' | 'appliedIndex'>) {
    this.#store = store;
  }

  /** Called with the entries that this member appends as the leader. */
  appended(entries: readonly Entry[]): void {
    if (entries.length > 0) this.#unread.push(entries);
  }

  /** Forgets the entries up to `index`. */
  forget(index: number): void {
    while (this.#unread.length > 0 && (this.#unread[0]?.at(-1)?.index ?? 0) <= index) this.#unread.shift();
    forgetUpTo(this.#grants, index);
    forgetUpTo(this.#ends, index);
  }

  /** Whether the id may name another lease at the end of the log than in the store. */
  mayReplace(id: bigint): boolean {
    this.#read();
    if (!this.#grants.has(id)) return false;
    const lease = this.#store.lease(id);
    // A grant fails while the lease exists, so ignore it, or a client that keeps retrying the grant would keep the
    // lease alive. But any write may end the lease of a single key.
    return (
      lease === undefined || this.#ends.has(id) || (lease.endDateMs !== undefined && lease.isShared !== true)
    );
  }

  /** Returns the precondition for a decision about these leases: none of their ids has passed to another lease. */
  precondition(ids: readonly bigint[]): () => boolean {
    const leases = ids.map((id) => this.#store.lease(id));
    return () =>
      ids.every((id, position) => {
        const lease = this.#store.lease(id);
        return (lease === undefined || lease === leases[position]) && !this.mayReplace(id);
      });
  }

  #read(): void {
    if (this.#unread.length === 0) return;
    for (const entry of this.#unread.flat()) {
      if (entry.kind !== 'command' || entry.index <= this.#store.appliedIndex) continue;
      const ends = (id: bigint): void => note(this.#ends, id, entry);
      tellEffects(decodeCommand(entry.data).body, {
        grantLease: (id) => note(this.#grants, id, entry),
        endLease: ends,
        // A checkpoint ends a wall-clock lease without keys.
        checkpointLease: ends,
      });
    }
    this.#unread = [];
  }
}

/** Keeps the map in the order of the log. */
function note(indexes: Map<bigint, number>, id: bigint, { index }: Entry): void {
  indexes.delete(id);
  indexes.set(id, index);
}

function forgetUpTo(indexes: Map<bigint, number>, last: number): void {
  for (const [id, index] of indexes) {
    if (index > last) return;
    indexes.delete(id);
  }
}
