import { Buffer } from 'node:buffer';
import type { Caller } from '../calls/caller.ts';

/** For each root client, how many of its calls are trying to get each name. */
const countsOf = new WeakMap<Caller, Map<string, number>>();

/** Counts a call among those of its client that want the same lock or leadership, until it is disposed. */
export class LocalContender implements Disposable {
  readonly #counts: Map<string, number>;
  readonly #name: string;

  constructor(caller: Caller, name: Uint8Array) {
    this.#counts = countsOf.get(caller.root) ?? new Map<string, number>();
    this.#name = Buffer.from(caller.wholeKey(name)).toString('latin1');
    countsOf.set(caller.root, this.#counts.set(this.#name, this.#count + 1));
  }

  get isAlone(): boolean {
    return this.#count === 1;
  }

  [Symbol.dispose](): void {
    if (this.isAlone) this.#counts.delete(this.#name);
    else this.#counts.set(this.#name, this.#count - 1);
  }

  get #count(): number {
    return this.#counts.get(this.#name) ?? 0;
  }
}
