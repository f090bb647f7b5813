import assert from 'node:assert/strict';
import type { History } from './history.ts';
import type { Model } from './model.ts';
import { SearchMemory, type SearchPoint } from './search-memory.ts';
import type { PreparedHistory } from './prepared-history.ts';

/** The limits of the search. */
export type SearchLimits = {
  /** The number of steps of the model, which take about a microsecond each. */
  readonly stepsMax: number;
  /** The number of visited points in memory, with about 300 bytes each, not counting their states. */
  readonly configurationsMax: number;
};

export type SearchOutcome<State> = { readonly steps: number; readonly configurations: number } & (
  | { readonly kind: 'linearizable' }
  /** Every order fails at return number `position` or before. */
  | {
      readonly kind: 'violation';
      readonly position: number;
      /** All points that the search reached immediately before that return. */
      readonly reached: readonly SearchPoint<State>[];
      /** The order of operations up to the first of these points, as positions in the history. */
      readonly order: readonly number[];
    }
  | { readonly kind: 'undecided'; readonly limit: keyof SearchLimits; readonly position: number }
);

/** A point with the progress of the search among its continuations. */
type Frame<State> = {
  readonly point: SearchPoint<State>;
  readonly parent: Frame<State> | null;
  /** The operations that were placed since the parent point. */
  readonly placed: readonly number[];
  /** The state before the last placed operation if that is unanswered, else null. */
  readonly beforeUnanswered: State | null;
  tried: number;
};

/**
 * Searches for an order of the operations that agrees with their times and with the model.
 *
 * It is the search of Wing and Gong (1993) with the improvements of Lowe ("Testing for linearizability", 2017):
 *
 * - *Just in time*: the search places operations only when an operation without a place returns, and stops when that
 *   one has its place. Every valid order can be brought into this form, and there are much fewer orders of this form.
 * - *Memory*: if two orders have placed the same operations and lead to equal states, they have the same continuations,
 *   so the second one is dropped.
 *
 * There are further reductions. Each of them keeps at least one valid order if there is one:
 *
 * - A running operation that only reads is placed at once if the current state gives the recorded result. If a valid
 *   order has it later, it can be moved here, because that does not change the state for any other operation.
 * - An unanswered operation may be left out. This is done if the next operation hides its effect completely. Of two
 *   orders that differ only in unanswered operations, the search continues the one with fewer of them.
 * - Unanswered operations with the same effect are placed in the order of their invocations.
 */
export class LinearizationSearch<State, Operation, Result> {
  readonly #model: Model<State, Operation, Result>;
  readonly #history: History<Operation, Result>;
  readonly #prepared: PreparedHistory;
  readonly #limits: SearchLimits;
  readonly #onlyReads: readonly boolean[];
  /** For each unanswered operation, the previous one with the same effect. */
  readonly #predecessors: ReadonlyMap<number, number>;
  readonly #memory: SearchMemory<State>;
  #steps = 0;
  #deepest: Frame<State> | null = null;

  constructor(
    model: Model<State, Operation, Result>,
    history: History<Operation, Result>,
    prepared: PreparedHistory,
    limits: SearchLimits,
  ) {
    this.#model = model;
    this.#history = history;
    this.#prepared = prepared;
    this.#limits = limits;
    this.#onlyReads = history.map(
      ({ operation, result }) => result !== null && model.onlyReads(operation, result),
    );
    this.#predecessors = findPredecessors(model, history, prepared);
    this.#memory = new SearchMemory(model, prepared.answeredWords);
  }

  run(): SearchOutcome<State> {
    const stack: Frame<State>[] = [];
    this.#enter(stack, 0, new Uint32Array(this.#prepared.words), this.#model.initial, null);
    for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
      if (top.point.position === this.#prepared.returns.length)
        return { kind: 'linearizable', ...this.#work() };
      const limit = this.#exhaustedLimit();
      const position = this.#deepest?.point.position ?? 0;
      if (limit !== null) return { kind: 'undecided', limit, position, ...this.#work() };
      if (!this.#tryNext(stack, top)) stack.pop();
    }
    const position = this.#deepest?.point.position ?? 0;
    const reached = this.#memory.pointsAt(position);
    return { kind: 'violation', position, reached, order: orderOf(this.#deepest), ...this.#work() };
  }

  #work(): { steps: number; configurations: number } {
    return { steps: this.#steps, configurations: this.#memory.size };
  }

  #exhaustedLimit(): keyof SearchLimits | null {
    if (this.#steps >= this.#limits.stepsMax) return 'stepsMax';
    if (this.#memory.size >= this.#limits.configurationsMax) return 'configurationsMax';
    return null;
  }

  /** Places another operation after the top point. Returns false if there is none left to try. */
  #tryNext(stack: Frame<State>[], top: Frame<State>): boolean {
    const { position, ordered, state } = top.point;
    const open = this.#prepared.open[position] ?? [];
    const choices = open.length + (this.#prepared.unknownCount[position] ?? 0);
    while (top.tried < choices) {
      const choice = top.tried++;
      const answered = choice < open.length;
      const operation = (answered ? open[choice] : this.#prepared.unknown[choice - open.length]) ?? 0;
      if (this.#has(ordered, operation) || this.#onlyReads[operation] === true) continue;
      if (!answered && this.#isOutOfTurn(ordered, operation)) continue;
      const next = this.#step(state, operation);
      if (next === null || (next === state && !answered)) continue;
      if (top.beforeUnanswered !== null && this.#leadsTo(top.beforeUnanswered, operation, next)) continue;
      const nextOrdered = ordered.slice();
      this.#add(nextOrdered, operation);
      this.#enter(stack, position, nextOrdered, next, { operation, before: answered ? null : state });
      return true;
    }
    return false;
  }

  /** Whether the operation leads to the same state without the last placed operation, which is unanswered. */
  #leadsTo(before: State, operation: number, after: State): boolean {
    const without = this.#step(before, operation);
    return without !== null && (without === after || this.#model.equals(without, after));
  }

  #isOutOfTurn(ordered: Uint32Array, operation: number): boolean {
    const predecessor = this.#predecessors.get(operation);
    return predecessor !== undefined && !this.#has(ordered, predecessor);
  }

  /** Advances until there is a choice, and pushes the new point unless it was visited before. Changes `ordered`. */
  #enter(
    stack: Frame<State>[],
    start: number,
    ordered: Uint32Array,
    state: State,
    last: { readonly operation: number; readonly before: State | null } | null,
  ): void {
    const { returns } = this.#prepared;
    const placed = last === null ? [] : [last.operation];
    let position = start;
    for (;;) {
      this.#placeReads(position, ordered, state, placed);
      const before = position;
      for (; position < returns.length; position++) {
        const operation = returns[position] ?? 0;
        if (!this.#has(ordered, operation)) break;
        this.#remove(ordered, operation);
      }
      if (position === before || position === returns.length) break;
    }
    const point = { position, ordered, state };
    if (!this.#memory.add(point)) return;
    const beforeUnanswered = placed.length === 1 ? (last?.before ?? null) : null;
    const frame = { point, parent: stack.at(-1) ?? null, placed, beforeUnanswered, tried: 0 };
    stack.push(frame);
    if (this.#deepest === null || position > this.#deepest.point.position) this.#deepest = frame;
  }

  #placeReads(position: number, ordered: Uint32Array, state: State, placed: number[]): void {
    for (const operation of this.#prepared.open[position] ?? []) {
      if (this.#onlyReads[operation] !== true || this.#has(ordered, operation)) continue;
      if (this.#step(state, operation) === null) continue;
      this.#add(ordered, operation);
      placed.push(operation);
    }
  }

  #step(state: State, position: number): State | null {
    const record = this.#history[position];
    assert(record !== undefined);
    this.#steps++;
    return this.#model.step(state, record.operation, record.result);
  }

  #has(ordered: Uint32Array, operation: number): boolean {
    const slot = this.#prepared.slots[operation] ?? 0;
    return ((ordered[slot >>> 5] ?? 0) & (1 << (slot & 31))) !== 0;
  }

  #add(ordered: Uint32Array, operation: number): void {
    const slot = this.#prepared.slots[operation] ?? 0;
    ordered[slot >>> 5] = (ordered[slot >>> 5] ?? 0) | (1 << (slot & 31));
  }

  #remove(ordered: Uint32Array, operation: number): void {
    const slot = this.#prepared.slots[operation] ?? 0;
    ordered[slot >>> 5] = (ordered[slot >>> 5] ?? 0) & ~(1 << (slot & 31));
  }
}

function findPredecessors<State, Operation, Result>(
  model: Model<State, Operation, Result>,
  history: History<Operation, Result>,
  prepared: PreparedHistory,
): ReadonlyMap<number, number> {
  const predecessors = new Map<number, number>();
  const latest = new Map<string, number>();
  for (const position of prepared.unknown) {
    const record = history[position];
    const effect = record === undefined ? null : model.effect(record.operation);
    if (effect === null) continue;
    const predecessor = latest.get(effect);
    if (predecessor !== undefined) predecessors.set(position, predecessor);
    latest.set(effect, position);
  }
  return predecessors;
}

function orderOf(last: Frame<unknown> | null): readonly number[] {
  const parts: (readonly number[])[] = [];
  for (let frame = last; frame !== null; frame = frame.parent) parts.push(frame.placed);
  return parts.reverse().flat();
}
