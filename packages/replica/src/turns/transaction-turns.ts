import { holdMaxMs, runMsOf, type TxnRequest } from '@quorate/protocol';
import type { Call } from '../call.ts';
import type { AppliedBatch, Feature } from '../driver/feature.ts';
import type { Clock, Timer } from '../ports.ts';
import { Footprint } from './footprint.ts';

export { holdMaxMs };
/** Beyond these limits a transaction gets no turn. They also bound the time for comparing footprints. */
export const queuedMax = 1_024;
const queuedMaxBytes = 512 * 1024;
/**
 * A transaction is slow compared with another whose run is this many times shorter. The cooldown after a slow turn
 * lasts this many times as long as the turn.
 */
const slowRatio = 4;
/** A shorter run is never slow, because round trips differ by that much. */
const slowMinMs = 25;

/** What transactions wait for. */
type Blocker = {
  readonly footprint: Footprint;
  readonly later: Set<Queued>;
  /** Ends the turn, or a period of the cooldown. */
  timer: Timer | null;
};

type Queued = Blocker & {
  readonly id: number;
  holdMs: number;
  /** The client session whose previous commit has reserved this place. Null once the transaction has sent a commit itself. */
  reservedBy: bigint | null;
  /** The number of its blockers. It has its turn when there is none. */
  earlier: number;
  /** How many runs its turn has had. */
  runs: number;
  /** Whether it waits for a cooldown, and so blocks nobody. */
  isParked: boolean;
  /** Ends the wait of its client. */
  wake: (() => void) | null;
};

/** The time after a slow turn, in which its keys belong to the quick transactions that it has held up. */
type Cooldown = Blocker & {
  /** It parks the transactions whose run takes so long. */
  slowMs: number;
  /** Whether a quick transaction has come in the present period. */
  isUsed: boolean;
};

/**
 * The queue of transactions that have failed and will try again (decision 0033). Each member derives it from the entries that it
 * applies, so all have the same order without asking the leader. It is no part of the state: a member that has lost it, or ends
 * a turn at another time, only causes a further conflict.
 */
export class TransactionTurns implements Feature {
  readonly #clock: Clock;
  /** By id, in the order of the log. */
  readonly #queue = new Map<number, Queued>();
  readonly #cooldowns = new Set<Cooldown>();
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
    return this.#queue
      .values()
      .some((queued) => !queued.isParked && queued.footprint.conflictsWith(footprint));
  }

  has(id: number): boolean {
    return this.#queue.has(id);
  }

  /** Whether the transaction is queued because its own commit failed, and not by a reservation. */
  hasFailed(id: number): boolean {
    return this.#queue.get(id)?.reservedBy === null;
  }

  isWaiting(id: number): boolean {
    return (this.#queue.get(id)?.earlier ?? 0) > 0;
  }

  /**
   * Resolves when the transaction has its turn or is not in the queue, or when the call ends. A second wait for the
   * same transaction ends the first.
   */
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
      if (command.body.$case === 'closeSession') this.#dropReserved(command.body.closeSession.id);
      const txn = command.body.$case === 'txn' ? command.body.txn : null;
      if (txn?.turn === undefined || this.#isStopped) continue;
      const { id, holdMs, nextId } = txn.turn;
      const hasFailed = outcome.ok && outcome.response.$case === 'txn' && !outcome.response.txn.succeeded;
      const queued = this.#queue.get(id);
      const isFirstCommit = queued?.reservedBy !== null;
      if (queued !== undefined && isFirstCommit) {
        // The reservation has the hold time of the client's previous function. Replace it, so that a slow function
        // cannot escape its cooldown.
        queued.holdMs = holdMs;
        queued.reservedBy = null;
        // Nor may its second run bypass a cooldown, so after a failure it enters the queue like any other transaction.
        if (hasFailed) this.#leave(id);
      }
      if (isFirstCommit && this.#cooldowns.size > 0) this.#noteUse(new Footprint(txn), holdMs);
      if (!hasFailed || holdMs === 0) this.#leave(id);
      else if (isFirstCommit) this.#enter(id, new Footprint(txn), holdMs, null);
      else if (queued.earlier === 0) this.#beginTurn(queued);
      // The duplicate of a commit finds its transaction gone, so it reserves nothing.
      if (nextId !== undefined && queued !== undefined && outcome.ok && !hasFailed && !this.has(nextId))
        this.#enter(nextId, new Footprint(txn), holdMs, command.session?.session ?? 0n);
    }
  }

  stop(): void {
    this.#isStopped = true;
    for (const id of this.#queue.keys()) this.#leave(id);
    for (const { timer } of this.#cooldowns) timer?.cancel();
  }

  #dropReserved(session: bigint): void {
    for (const { id, reservedBy } of this.#queue.values()) if (reservedBy === session) this.#leave(id);
  }

  #hasRoomFor({ bytes }: Footprint): boolean {
    return this.#queue.size + this.#cooldowns.size < queuedMax && this.#bytes + bytes <= queuedMaxBytes;
  }

  #enter(id: number, footprint: Footprint, holdMs: number, reservedBy: bigint | null): void {
    if (!this.#hasRoomFor(footprint)) return;
    const queued: Queued = {
      id,
      footprint,
      holdMs,
      reservedBy,
      earlier: 0,
      runs: 0,
      isParked: true,
      later: new Set(),
      timer: null,
      wake: null,
    };
    this.#queue.set(id, queued);
    this.#bytes += footprint.bytes;
    const cooldown = this.#cooldowns
      .values()
      .find((each) => runMsOf(holdMs) >= each.slowMs && each.footprint.conflictsWith(footprint));
    if (cooldown === undefined) this.#lineUp(queued);
    else block(cooldown, queued);
  }

  #lineUp(queued: Queued): void {
    for (const other of this.#queue.values())
      if (!other.isParked && other.footprint.conflictsWith(queued.footprint)) block(other, queued);
    queued.isParked = false;
    if (queued.earlier === 0) this.#beginTurn(queued);
  }

  #beginTurn(queued: Queued): void {
    queued.runs += 1;
    queued.timer?.cancel();
    queued.timer = this.#clock.setTimer(Math.min(queued.holdMs, holdMaxMs), () => this.#leave(queued.id));
    queued.wake?.();
  }

  #leave(id: number): void {
    const queued = this.#queue.get(id);
    if (queued === undefined) return;
    this.#queue.delete(id);
    this.#bytes -= queued.footprint.bytes;
    queued.timer?.cancel();
    queued.wake?.();
    if (queued.earlier > 0) this.#unlink(queued);
    else this.#coolDownAfter(queued);
    this.#release(queued);
  }

  #unlink(queued: Queued): void {
    for (const { later } of [...this.#queue.values(), ...this.#cooldowns]) later.delete(queued);
    queued.earlier = 0;
  }

  #release({ later }: Blocker): void {
    for (const next of later) if ((next.earlier -= 1) === 0) this.#beginTurn(next);
    later.clear();
  }

  /** A cooldown's times come from the log and not from this member's clock, so that all members decide alike. */
  #coolDownAfter({ footprint, holdMs, runs, later }: Queued): void {
    const runMs = runMsOf(holdMs);
    if (runMs < slowMinMs || !later.values().some((next) => runMsOf(next.holdMs) < runMs / slowRatio)) return;
    const slowMs = Math.max(slowMinMs, runMs / slowRatio);
    const cooldown: Cooldown = { footprint, slowMs, isUsed: false, later: new Set(), timer: null };
    this.#cooldowns.add(cooldown);
    this.#bytes += footprint.bytes;
    for (const next of later) {
      if (runMsOf(next.holdMs) < slowMs) continue;
      later.delete(next);
      this.#unlink(next);
      next.isParked = true;
      block(cooldown, next);
      this.#release(next);
    }
    // A client that fails in its turn over and over must not buy a longer cooldown.
    this.#continue(cooldown, runMs, slowRatio * Math.min(runs, 2));
  }

  #noteUse(footprint: Footprint, holdMs: number): void {
    for (const cooldown of this.#cooldowns)
      cooldown.isUsed ||= runMsOf(holdMs) < cooldown.slowMs && cooldown.footprint.conflictsWith(footprint);
  }

  /** A cooldown ends early after a period without quick transactions. */
  #continue(cooldown: Cooldown, periodMs: number, periods: number): void {
    cooldown.isUsed = false;
    cooldown.timer = this.#clock.setTimer(periodMs, () => {
      if (cooldown.isUsed && periods > 1) return this.#continue(cooldown, periodMs, periods - 1);
      cooldown.slowMs = Infinity;
      for (const parked of cooldown.later) this.#lineUp(parked);
      // Quick commits yield from now on. Those already in flight would still spoil a slow run that began at once.
      cooldown.timer = this.#clock.setTimer(periodMs / slowRatio ** 2, () => {
        this.#cooldowns.delete(cooldown);
        this.#bytes -= cooldown.footprint.bytes;
        this.#release(cooldown);
      });
    });
  }
}

function block(blocker: Blocker, queued: Queued): void {
  blocker.later.add(queued);
  queued.earlier += 1;
}
