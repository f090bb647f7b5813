/**
 * How many items of one owner take turns. Its other items wait until one of these has ended. If all took turns, none
 * would end for a long time.
 */
const sideBySideMax = 4;

/** A queue of items with several owners. The owners alternate, and each owner's oldest item comes first. */
export class Rotation<Item> {
  /** The first key is the owner whose turn is next. Each owner has at least one item. */
  readonly #items = new Map<object, Item[]>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** An upper bound on the items that are taken before an item that this owner adds now. */
  aheadOf(owner: object): number {
    return Math.min(this.#size, ((this.#items.get(owner)?.length ?? 0) + 1) * this.#items.size);
  }

  add(owner: object, item: Item): void {
    const items = this.#items.get(owner);
    if (items === undefined) this.#items.set(owner, [item]);
    else items.push(item);
    this.#size += 1;
  }

  /** Adds an item that has had a turn and needs another one. */
  addAgain(owner: object, item: Item): void {
    const items = this.#items.get(owner);
    if (items === undefined) this.#items.set(owner, [item]);
    else items.splice(sideBySideMax - 1, 0, item);
    this.#size += 1;
  }

  /** Takes the next item. Undefined if there is none. */
  take(): Item | undefined {
    for (const [owner, items] of this.#items) {
      const item = items.shift();
      this.#items.delete(owner);
      if (items.length > 0) this.#items.set(owner, items);
      this.#size -= 1;
      return item;
    }
    return undefined;
  }
}
