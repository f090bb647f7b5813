/**
 * Holds items until they are due, in slots of equal duration. The cost of adding and taking an item does not depend on
 * their number. An item is never early, and late by less than a slot.
 *
 * Varghese and Lauck, Hashed and Hierarchical Timing Wheels (1987), with a hash table of any size as the wheel.
 */
export class TimingWheel<Item> {
  readonly #slotMs: number;
  readonly #slots = new Map<number, Set<Item>>();
  /** The first slot that `take` has not drained yet. */
  #next: number;

  constructor(slotMs: number, nowMs: number) {
    this.#slotMs = slotMs;
    this.#next = Math.floor(nowMs / slotMs);
  }

  /** Returns the item's slot, for `remove`. */
  add(item: Item, dueMs: number): number {
    const slot = Math.max(Math.ceil(dueMs / this.#slotMs), this.#next);
    const items = this.#slots.get(slot);
    if (items === undefined) this.#slots.set(slot, new Set([item]));
    else items.add(item);
    return slot;
  }

  /** Does nothing if the item was taken. */
  remove(item: Item, slot: number): void {
    const items = this.#slots.get(slot);
    if (items?.delete(item) === true && items.size === 0) this.#slots.delete(slot);
  }

  /** Takes at most `max` items that are due. The rest stays for the next call. */
  take(nowMs: number, max: number): readonly Item[] {
    const last = Math.floor(nowMs / this.#slotMs);
    const taken: Item[] = [];
    for (const slot of this.#slotsUntil(last)) {
      this.#next = slot;
      for (const item of this.#slots.get(slot) ?? []) {
        if (taken.length >= max) return taken;
        taken.push(item);
        this.remove(item, slot);
      }
    }
    this.#next = Math.max(this.#next, last + 1);
    return taken;
  }

  /** The slots to drain, up to `last`. After a jump of the clock, empty slots are left out. */
  #slotsUntil(last: number): readonly number[] {
    const length = last + 1 - this.#next;
    if (length <= this.#slots.size) return Array.from({ length }, (_, offset) => this.#next + offset);
    return [...this.#slots.keys()].filter((slot) => slot <= last).sort((a, b) => a - b);
  }
}
