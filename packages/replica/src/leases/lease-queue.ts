/** The most leases that are sorted together, in a few milliseconds. */
const runMax = 16_384;

/**
 * Leases that wait for a log entry. They leave in runs, the oldest run first, and by id within a run.
 *
 * An engine stores leases in the order of their ids, which clients may choose. In the order of arrival, each lease
 * could dirty a different page of the engine's file.
 */
export class LeaseQueue<Item extends { readonly id: bigint }> {
  /** The rest of the present run, with the lowest id last. */
  #run: Item[] = [];
  readonly #later: Item[][] = [];

  add(item: Item): void {
    const last = this.#later.at(-1);
    if (last === undefined || last.length >= runMax) this.#later.push([item]);
    else last.push(item);
  }

  /** Removes the next lease. Undefined if there is none. */
  take(): Item | undefined {
    if (this.#run.length === 0) this.#run = this.#later.shift()?.sort((a, b) => (a.id < b.id ? 1 : -1)) ?? [];
    return this.#run.pop();
  }
}
