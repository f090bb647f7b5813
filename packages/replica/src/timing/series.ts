/**
 * A ring buffer of key-value pairs with ascending keys. It allocates nothing after its construction, and forgets the
 * oldest pair when it is full.
 */
export class Series {
  readonly #keys: Float64Array;
  readonly #values: Float64Array;
  /** The positions count all pairs that were ever added. */
  #start = 0;
  #end = 0;

  constructor(capacity: number) {
    this.#keys = new Float64Array(capacity);
    this.#values = new Float64Array(capacity);
  }

  /** The position of the oldest pair. */
  get start(): number {
    return this.#start;
  }

  /** The position after the newest pair. */
  get end(): number {
    return this.#end;
  }

  keyAt(position: number): number {
    return this.#keys[position % this.#keys.length] ?? 0;
  }

  valueAt(position: number): number {
    return this.#values[position % this.#values.length] ?? 0;
  }

  add(key: number, value: number): void {
    const slot = this.#end % this.#keys.length;
    this.#keys[slot] = key;
    this.#values[slot] = value;
    this.#end += 1;
    if (this.#end - this.#start > this.#keys.length) this.#start += 1;
  }

  /** Removes the pairs from this position on. */
  cut(position: number): void {
    this.#end = position;
  }

  /** The position of the first pair whose key is at least `key`, or `end` if there is none. */
  find(key: number): number {
    let low = this.#start;
    let high = this.#end;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.keyAt(middle) < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
