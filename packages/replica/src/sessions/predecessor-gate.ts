import { type CommandBody, type SessionWrites, sessionWritesIn, StoreError } from '@quorate/kv';
import type { MonotonicMs } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';

/**
 * How long a write waits for its predecessor, rounded up to the next tick. A predecessor that takes longer was probably
 * refused or lost, and only the client knows whether it will come again.
 */
export const predecessorWaitMs = 100;

type Waiter = { readonly untilMs: MonotonicMs; readonly end: (failure?: Promise<never>) => void };

/** The writes of one client session at this member. */
class SessionQueue {
  /** The sequence numbers of each command that is on its way to the log. */
  readonly commands: (readonly number[])[] = [];
  /** The waiting writes, by the sequence number of the predecessor that they wait for. */
  waiters: Map<number, Waiter[]> | null = null;
}

/**
 * Proposes a write behind the predecessors that it names. Requests overtake each other on their way here: a small call
 * passes a large one, and a put passes a transaction that waits for `StoreReads.weigh`. The state machine would refuse
 * such a write and all that follow it.
 *
 * The order of writes does not depend on this gate, only the throughput does. The writes that wait count among the
 * calls of their connection, which bounds them.
 */
export class PredecessorGate implements Feature {
  readonly #driver: Pick<Driver, 'store' | 'clock'>;
  readonly #sessions = new Map<bigint, SessionQueue>();

  constructor(driver: Pick<Driver, 'store' | 'clock'>) {
    this.#driver = driver;
  }

  /**
   * Rejects with `out-of-order`. The driver asks again after the wait, so it is enough to wait for one missing
   * predecessor.
   */
  orders(body: CommandBody, call: Call): Promise<void> | null {
    const writes = sessionWritesIn(body, call.session);
    const missing = writes?.predecessors.find((sequence) => this.#isMissing(writes, sequence));
    if (writes === null || missing === undefined) return null;
    const waiters = (this.#queueOf(writes.session).waiters ??= new Map<number, Waiter[]>());
    const untilMs = Math.min(call.deadlineMs, this.#driver.clock.monotonicMs() + predecessorWaitMs);
    return new Promise((end) => {
      const others = waiters.get(missing);
      if (others === undefined) waiters.set(missing, [{ untilMs, end }]);
      else others.push({ untilMs, end });
    });
  }

  queued(body: CommandBody, call: Call, answer: Promise<unknown>): void {
    const writes = sessionWritesIn(body, call.session);
    if (writes === null) return;
    const { sequences } = writes;
    const { commands, waiters } = this.#queueOf(writes.session);
    commands.push(sequences);
    // The caller of the write gets its error.
    const remove = (): void => void commands.splice(commands.indexOf(sequences), 1);
    answer.then(remove, remove);
    if (waiters === null || waiters.size === 0) return;
    for (const sequence of sequences) {
      for (const { end } of waiters.get(sequence) ?? []) end();
      waiters.delete(sequence);
    }
  }

  ticked(nowMs: MonotonicMs): void {
    for (const [session, { commands, waiters }] of this.#sessions) {
      if (waiters !== null) this.#endWaits(session, waiters, nowMs);
      if (commands.length + (waiters?.size ?? 0) === 0) this.#sessions.delete(session);
    }
  }

  /** Releases all waiting writes, which the stopping driver then refuses. */
  stop(): void {
    for (const { waiters } of this.#sessions.values())
      for (const { end } of [...(waiters?.values() ?? [])].flat()) end();
    this.#sessions.clear();
  }

  /** Ends the waits that have timed out, or whose predecessor is finished because it came through another member. */
  #endWaits(session: bigint, waiters: Map<number, Waiter[]>, nowMs: MonotonicMs): void {
    const { store } = this.#driver;
    for (const [sequence, list] of waiters) {
      // A store cannot be read while it installs a snapshot.
      const isFinished = !store.isInstalling && store.sessions.isFinished(session, sequence);
      if (!isFinished && list.every(({ untilMs }) => nowMs < untilMs)) continue;
      waiters.delete(sequence);
      for (const { end } of list)
        end(isFinished ? undefined : Promise.reject(new StoreError('out-of-order')));
    }
  }

  #isMissing({ session, firstIncomplete }: SessionWrites, sequence: number): boolean {
    const { sessions } = this.#driver.store;
    // A write of an ended session does not wait: the state machine refuses it.
    if (sequence < firstIncomplete || !sessions.has(session) || sessions.isFinished(session, sequence))
      return false;
    const has = (sequences: readonly number[]): boolean => sequences.includes(sequence);
    return this.#sessions.get(session)?.commands.findLast(has) === undefined;
  }

  #queueOf(session: bigint): SessionQueue {
    let queue = this.#sessions.get(session);
    if (queue === undefined) this.#sessions.set(session, (queue = new SessionQueue()));
    return queue;
  }
}
