/** A set of 64-bit fingerprints in typed arrays, with 16 to 32 bytes for each. */
export class FingerprintSet {
  #low: Int32Array;
  #high: Int32Array;
  #size = 0;

  constructor(initialCapacity = 1 << 16) {
    this.#low = new Int32Array(initialCapacity);
    this.#high = new Int32Array(initialCapacity);
  }

  get size(): number {
    return this.#size;
  }

  /** Adds a fingerprint. Returns false if the set already has it. */
  add(low: number, high: number): boolean {
    // Zero marks a free slot, so a fingerprint of zero becomes one. This hardly changes the probability of a collision.
    const usedLow = low === 0 && high === 0 ? 1 : low;
    if (!this.#insert(usedLow, high)) return false;
    this.#size++;
    if (this.#size * 2 > this.#low.length) this.#grow();
    return true;
  }

  #insert(low: number, high: number): boolean {
    const mask = this.#low.length - 1;
    for (let index = (low ^ Math.imul(high, 0x9e3779b1)) & mask; ; index = (index + 1) & mask) {
      const presentLow = this.#low[index];
      const presentHigh = this.#high[index];
      if (presentLow === 0 && presentHigh === 0) {
        this.#low[index] = low;
        this.#high[index] = high;
        return true;
      }
      if (presentLow === low && presentHigh === high) return false;
    }
  }

  #grow(): void {
    const low = this.#low;
    const high = this.#high;
    this.#low = new Int32Array(low.length * 2);
    this.#high = new Int32Array(low.length * 2);
    for (let index = 0; index < low.length; index++) {
      const oneLow = low[index] ?? 0;
      const oneHigh = high[index] ?? 0;
      if (oneLow !== 0 || oneHigh !== 0) this.#insert(oneLow, oneHigh);
    }
  }
}
