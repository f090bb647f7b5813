import type { OperationAttempt, UnaryResult } from './connection.ts';

/** An operation that waits for its result. For why this is a class, see `PreparedCall`. */
export class WaitingOperation {
  readonly attempt: OperationAttempt;
  /** When the operation times out, by the clock of its stream. */
  readonly endMs: number;
  readonly resolve: (result: UnaryResult | Promise<UnaryResult>) => void;

  constructor(attempt: OperationAttempt, endMs: number, resolve: WaitingOperation['resolve']) {
    this.attempt = attempt;
    this.endMs = endMs;
    this.resolve = resolve;
  }
}

/** The number of finished operations at the front of the list from which the list may be compacted. */
const finishedMax = 1024;

/**
 * The operations of a stream that have no result yet. Their ids are consecutive, starting at 1.
 *
 * This is an array instead of a Map, because V8 links each table that a Map has outgrown to the next table. Such tables
 * are garbage that keeps all later operations alive until the next full collection, which took a third of a busy
 * client's time.
 */
export class WaitingOperations {
  /** Null for each operation that has finished. */
  #list: (WaitingOperation | null)[] = [];
  #firstId = 1;
  /** All operations before this index in the list have finished. */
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

  /** Returns null if the operation has finished. */
  get(id: number): WaitingOperation | null {
    return this.#list[id - this.#firstId] ?? null;
  }

  /** Removes and returns an operation. Returns null if the operation has already finished. */
  take(id: number): WaitingOperation | null {
    const operation = this.get(id);
    if (operation === null) return null;
    this.#list[id - this.#firstId] = null;
    this.#size -= 1;
    while (this.#list[this.#finished] === null) this.#finished += 1;
    if (this.#size === 0 || this.#finished >= Math.max(finishedMax, this.#list.length / 2)) this.#shrink();
    return operation;
  }

  /** The ids of the operations that have timed out by `nowMs`. */
  late(nowMs: number): readonly number[] {
    return this.#list.flatMap((operation, at) =>
      operation !== null && operation.endMs <= nowMs ? [this.#firstId + at] : [],
    );
  }

  /** The earliest time at which an operation times out, or Infinity. */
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
