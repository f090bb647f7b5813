/** A least-recently-used cache of at most `sizeMax` values. */
export class RecentMap<Value> {
  readonly #values = new Map<string, Value>();
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  obtain(name: string, create: () => Value): Value {
    const value = this.#values.get(name) ?? create();
    this.#values.delete(name);
    this.#values.set(name, value);
    if (this.#values.size > this.#sizeMax) this.#values.delete(this.#values.keys().next().value as string);
    return value;
  }
}
