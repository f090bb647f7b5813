import type { TxnRequest } from '@quorate/protocol';
import type { Call } from '../call.ts';
import type { AppliedBatch, Feature } from '../driver/feature.ts';
import type { Clock, Timer } from '../ports.ts';
import { Footprint } from './footprint.ts';

/** The longest turn. A client that has died keeps others waiting for the rest of its turn. */
export const holdMaxMs = 5_000;
/** Beyond these limits a transaction gets no turn. They also bound the time for comparing footprints. */
export const queuedMax = 1_024;
const queuedMaxBytes = 512 * 1024;

type Queued = {
  readonly id: number;
  readonly footprint: Footprint;
  readonly holdMs: number;
  /** The number of earlier transactions with which it conflicts. It has its turn when there is none. */
  earlier: number;
  readonly later: Set<Queued>;
  /** Ends the turn. */
  timer: Timer | null;
  /** Ends the wait of its client. */
  wake: (() => void) | null;
};

/** The turns of each replica. They are no part of its public type. */
export const transactionTurns: WeakMap<object, TransactionTurns> = new WeakMap();

/**
 * The queue of transactions that have failed and will try again (decision 0033). Each member derives it from the entries that it
 * applies, so all have the same order without asking the leader. It is no part of the state: a member that has lost it, or ends
 * a turn at another time, only causes a further conflict.
 */
export class TransactionTurns implements Feature {
  readonly #clock: Clock;
  /** By id, in the order of the log. */
  readonly #queue = new Map<number, Queued>();
  #bytes = 0;
  #isStopped = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether a transaction that asks for a turn must fail, so that it enters the queue behind those with which it conflicts. */
  mustYield(txn: TxnRequest): boolean {
    const { turn } = txn;
    if (turn === undefined || turn.holdMs === 0 || this.#queue.size === 0 || this.has(turn.id)) return false;
    const footprint = new Footprint(txn);
    if (!this.#hasRoomFor(footprint)) return false;
    return this.#queue.values().some((queued) => queued.footprint.conflictsWith(footprint));
  }

  has(id: number): boolean {
    return this.#queue.has(id);
  }

  /** Resolves when the transaction has its turn or is not in the queue, and when the call ends. A later call ends an earlier one. */
  async wait(id: number, { deadlineMs, signal }: Call): Promise<void> {
    const queued = this.#queue.get(id);
    if (queued === undefined || queued.earlier === 0 || signal?.aborted === true) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = (): void => resolve();
    queued.wake?.();
    queued.wake = wake;
    const timer = this.#clock.setTimer(Math.max(0, deadlineMs - this.#clock.monotonicMs()), wake);
    signal?.addEventListener('abort', wake);
    await promise;
    timer.cancel();
    signal?.removeEventListener('abort', wake);
  }

  applied({ results }: AppliedBatch): void {
    for (const { command, outcome } of results) {
      const txn = command.body.$case === 'txn' ? command.body.txn : null;
      if (txn?.turn === undefined || this.#isStopped) continue;
      const { id, holdMs } = txn.turn;
      const hasFailed = outcome.ok && outcome.response.$case === 'txn' && !outcome.response.txn.succeeded;
      const queued = this.#queue.get(id);
      if (!hasFailed || holdMs === 0) this.#leave(id);
      else if (queued === undefined) this.#enter(id, new Footprint(txn), Math.min(holdMs, holdMaxMs));
      else if (queued.earlier === 0) this.#beginTurn(queued);
    }
  }

  stop(): void {
    this.#isStopped = true;
    for (const id of this.#queue.keys()) this.#leave(id);
  }

  #hasRoomFor({ bytes }: Footprint): boolean {
    return this.#queue.size < queuedMax && this.#bytes + bytes <= queuedMaxBytes;
  }

  #enter(id: number, footprint: Footprint, holdMs: number): void {
    if (!this.#hasRoomFor(footprint)) return;
    const queued: Queued = { id, footprint, holdMs, earlier: 0, later: new Set(), timer: null, wake: null };
    for (const other of this.#queue.values()) {
      if (!other.footprint.conflictsWith(footprint)) continue;
      other.later.add(queued);
      queued.earlier += 1;
    }
    this.#queue.set(id, queued);
    this.#bytes += footprint.bytes;
    if (queued.earlier === 0) this.#beginTurn(queued);
  }

  #beginTurn(queued: Queued): void {
    queued.timer?.cancel();
    queued.timer = this.#clock.setTimer(queued.holdMs, () => this.#leave(queued.id));
    queued.wake?.();
  }

  #leave(id: number): void {
    const queued = this.#queue.get(id);
    if (queued === undefined) return;
    this.#queue.delete(id);
    this.#bytes -= queued.footprint.bytes;
    queued.timer?.cancel();
    queued.wake?.();
    if (queued.earlier > 0) for (const other of this.#queue.values()) other.later.delete(queued);
    for (const next of queued.later) {
      next.earlier -= 1;
      if (next.earlier === 0) this.#beginTurn(next);
    }
  }
}
