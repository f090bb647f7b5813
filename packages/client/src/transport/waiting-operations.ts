import type { OperationAttempt, UnaryResult } from './connection.ts';

/** A class, because it waits for an answer: see `PreparedCall`. */
export class WaitingOperation {
  readonly attempt: OperationAttempt;
  /** When it is given up, by the clock of its stream. */
  readonly endMs: number;
  readonly resolve: (result: UnaryResult | Promise<UnaryResult>) => void;

  constructor(attempt: OperationAttempt, endMs: number, resolve: WaitingOperation['resolve']) {
    this.attempt = attempt;
    this.endMs = endMs;
    this.resolve = resolve;
  }
}

/** After so many results, the memory for them is given back. */
const finishedMax = 1024;

/**
 * The operations of a stream that have no result yet. Their ids count them from 1.
 *
 * A Map would serve as well, but V8 links each table that a Map has outgrown to the next one. Such tables are garbage that
 * keeps all later operations alive until the next full collection, which took a third of a busy client's time.
 */
export class WaitingOperations {
  /** Null for those that have their results. */
  #list: (WaitingOperation | null)[] = [];
  #firstId = 1;
  /** Everything before this index in the list has its result. */
  #finished = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Returns the id. */
  add(operation: WaitingOperation): number {
    this.#size += 1;
    return this.#firstId + this.#list.push(operation) - 1;
  }

  /** Returns null if it has its result. */
  get(id: number): WaitingOperation | null {
    return this.#list[id - this.#firstId] ?? null;
  }

  /** Removes an operation. Returns null if it has its result. */
  take(id: number): WaitingOperation | null {
    const operation = this.get(id);
    if (operation === null) return null;
    this.#list[id - this.#firstId] = null;
    this.#size -= 1;
    while (this.#list[this.#finished] === null) this.#finished += 1;
    if (this.#size === 0 || this.#finished >= Math.max(finishedMax, this.#list.length / 2)) this.#shrink();
    return operation;
  }

  /** The ids of those that wait for longer than until `nowMs`. */
  late(nowMs: number): readonly number[] {
    return this.#list.flatMap((operation, at) =>
      operation !== null && operation.endMs <= nowMs ? [this.#firstId + at] : [],
    );
  }

  /** When the first one is given up, or Infinity. */
  get nextEndMs(): number {
    return this.#list.reduce((next, operation) => Math.min(next, operation?.endMs ?? Infinity), Infinity);
  }

  takeAll(): readonly WaitingOperation[] {
    const all = this.#list.filter((operation) => operation !== null);
    this.#finished = this.#list.length;
    this.#size = 0;
    this.#shrink();
    return all;
  }

  #shrink(): void {
    this.#list = this.#list.slice(this.#finished);
    this.#firstId += this.#finished;
    this.#finished = 0;
  }
}
