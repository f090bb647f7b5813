import assert from 'node:assert/strict';

/** A client's connection. All calls on a connection share one object. */
export type Connection = {
  readonly remoteAddress?: string | undefined;
  /** Resolves when the connection has closed. Needed only if it has no socket. */
  readonly whenClosed?: Promise<void>;
};

export type FairPoolOptions = {
  /** The size of the pool, for all clients together. */
  readonly size: number;
  /** A connection may hold 1/`connectionParts` of what is left for its address. */
  readonly connectionParts: number;
  /** Called when a client is refused although the pool has room. `held` is the amount that its address holds. */
  readonly onShareUsed?: (address: string, held: number, size: number) => void;
};

/** What one connection holds. */
type Share = { readonly address: string; amount: number };

/**
 * A limited resource that clients share, such as the number of running calls. A client that holds a large amount is
 * refused before other clients are (decision 0017). An address may hold as much as remains free, and a connection may
 * hold a fraction of what is left for its address.
 */
export class FairPool {
  readonly size: number;
  readonly #connectionParts: number;
  readonly #onShareUsed: FairPoolOptions['onShareUsed'];
  #taken = 0;
  /** A connection keeps its entry when it holds nothing, because it will soon hold something again. */
  readonly #byConnection = new WeakMap<Connection, Share>();
  /** What the connections of an address hold together. */
  readonly #byAddress = new Map<string, { amount: number }>();

  constructor({ size, connectionParts, onShareUsed }: FairPoolOptions) {
    this.size = size;
    this.#connectionParts = connectionParts;
    this.#onShareUsed = onShareUsed;
  }

  /** The amount that all clients hold together. */
  get taken(): number {
    return this.#taken;
  }

  heldBy(connection: Connection): number {
    return this.#byConnection.get(connection)?.amount ?? 0;
  }

  /** Takes an amount for a connection. Returns false, and takes nothing, if that exceeds its share. */
  take(connection: Connection, amount = 1): boolean {
    const share = this.#byConnection.get(connection) ?? this.#addShare(connection);
    const ofAddress = this.#byAddress.get(share.address) ?? { amount: 0 };
    const leftForAddress = this.size - this.#taken - ofAddress.amount;
    if (share.amount * this.#connectionParts + amount > leftForAddress) {
      if (this.#taken + amount <= this.size) this.#onShareUsed?.(share.address, ofAddress.amount, this.size);
      return false;
    }
    if (ofAddress.amount === 0) this.#byAddress.set(share.address, ofAddress);
    share.amount += amount;
    ofAddress.amount += amount;
    this.#taken += amount;
    return true;
  }

  /** Gives back all or a part of what the connection holds. */
  giveBack(connection: Connection, amount = 1): void {
    const share = this.#byConnection.get(connection);
    const ofAddress = this.#byAddress.get(share?.address ?? '');
    const isHeld = share !== undefined && ofAddress !== undefined && share.amount >= amount;
    assert(isHeld, 'nobody gives back more than it has taken');
    share.amount -= amount;
    ofAddress.amount -= amount;
    this.#taken -= amount;
    if (ofAddress.amount === 0) this.#byAddress.delete(share.address);
  }

  #addShare(connection: Connection): Share {
    // Store the address now, because a closed connection no longer has one.
    const share = { address: connection.remoteAddress ?? '', amount: 0 };
    this.#byConnection.set(connection, share);
    return share;
  }
}
