import assert from 'node:assert/strict';

/**
 * A bounded map with approximate LRU eviction. When it is full, it evicts the least recently used half at once, so that
 * every call takes constant time.
 */
export class RecentEntries<Value> {
  readonly #halfMax: number;
  #newer = new Map<string, Value>();
  #older = new Map<string, Value>();

  /** At least half of `max` entries are remembered, and at most `max`. */
  constructor(max: number) {
    assert(max >= 2, 'there is room for two entries');
    this.#halfMax = Math.floor(max / 2);
  }

  get(key: string): Value | undefined {
    const newer = this.#newer.get(key);
    if (newer !== undefined) return newer;
    const older = this.#older.get(key);
    if (older !== undefined) this.set(key, older);
    return older;
  }

  set(key: string, value: Value): void {
    if (this.#newer.size >= this.#halfMax && !this.#newer.has(key)) {
      this.#older = this.#newer;
      this.#newer = new Map();
    }
    this.#newer.set(key, value);
  }

  delete(key: string): void {
    this.#newer.delete(key);
    this.#older.delete(key);
  }

  clear(): void {
    this.#newer = new Map();
    this.#older = new Map();
  }
}
