/** Each turn adds this many bytes to the credit of an owner. */
const turnBytes = 4096;

type Sized = { readonly bytes: number };

/** The items of one owner. */
type Lane<Item> = {
  readonly items: Set<Item>;
  /** The oldest item, once it has been taken from `rest`. A new iterator would have to skip the holes of removed items. */
  first: Item | undefined;
  readonly rest: Iterator<Item, undefined>;
  /** An item leaves when its owner has saved up its size. */
  creditBytes: number;
};

/**
 * A queue whose owners take turns and get equal shares of the bytes (deficit round robin). Each owner's items leave in
 * order. The user of the queue limits its length.
 */
export class FairQueue<Item extends Sized> {
  /** In the order of their turns. */
  readonly #lanes = new Map<object, Lane<Item>>();

  has(owner: object): boolean {
    return this.#lanes.has(owner);
  }

  /** `remove` must follow. */
  add(owner: object, item: Item): void {
    let lane = this.#lanes.get(owner);
    if (lane === undefined) {
      const items = new Set<Item>();
      lane = { items, first: undefined, rest: items.values(), creditBytes: 0 };
      this.#lanes.set(owner, lane);
    }
    lane.items.add(item);
  }

  /** Returns the item whose turn it is, which the caller must then remove. Undefined if the queue is empty. */
  next(): Item | undefined {
    for (const [owner, lane] of this.#lanes) {
      const item = (lane.first ??= lane.rest.next().value as Item);
      if (item.bytes <= lane.creditBytes) {
        lane.creditBytes -= item.bytes;
        return item;
      }
      // The lane goes to the end, where this loop meets it again.
      lane.creditBytes += turnBytes;
      this.#lanes.delete(owner);
      this.#lanes.set(owner, lane);
    }
    return undefined;
  }

  /** Returns false if the item is not in the queue. */
  remove(owner: object, item: Item): boolean {
    const lane = this.#lanes.get(owner);
    if (lane === undefined || !lane.items.delete(item)) return false;
    if (lane.first === item) lane.first = undefined;
    if (lane.items.size === 0) this.#lanes.delete(owner);
    return true;
  }
}
