import { electionService, lockService } from '@quorate/protocol';
import type { Clock } from '@quorate/replica';
import { replicaFailure } from '../errors/error-table.ts';
import { FairPool } from '../calls/fair-pool.ts';
import type { Guard } from './guard.ts';

export type CallMaxima = {
  /** The most calls at a time, shared by all clients. */
  readonly callsMax: number;
  /** The most calls at a time that wait for a lock or an election. Such a call may wait for ever. */
  readonly waitingCallsMax: number;
};

/**
 * These calls end when another client releases a lock or resigns. They have their own limit, so that they cannot use up
 * the places of others.
 */
const waitingPaths: ReadonlySet<string> = new Set([
  lockService.methods.lock.path,
  electionService.methods.campaign.path,
]);

/**
 * Limits the unary calls that run at a time, and shares them fairly among the clients. Refuses new calls once the
 * server stops, and lets running ones end.
 */
export class CallLimit {
  readonly #calls: FairPool;
  readonly #waitingCalls: FairPool;
  #stopping = false;
  #idle: (() => void) | null = null;

  constructor({ callsMax, waitingCallsMax }: CallMaxima) {
    this.#calls = new FairPool({ size: callsMax, connectionParts: 16 });
    this.#waitingCalls = new FairPool({ size: waitingCallsMax, connectionParts: 16 });
  }

  readonly guard: Guard = (call) => {
    if (call.kind !== 'call') return null;
    if (this.#stopping) throw replicaFailure('stopped');
    const { connection } = call.context;
    const shares = waitingPaths.has(call.path) ? this.#waitingCalls : this.#calls;
    if (!shares.take(connection)) throw replicaFailure('overloaded');
    return () => {
      shares.giveBack(connection);
      if (this.#running === 0) this.#idle?.();
    };
  };

  /** Refuses new calls. Resolves when the last call has ended, or after `graceMs`. Called once. */
  async drain(clock: Clock, graceMs: number): Promise<void> {
    this.#stopping = true;
    if (this.#running === 0) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#idle = resolve;
    const timer = clock.setTimer(graceMs, resolve);
    await promise;
    timer.cancel();
  }

  get #running(): number {
    return this.#calls.taken + this.#waitingCalls.taken;
  }
}
