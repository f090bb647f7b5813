import type { SessionStamp } from '@quorate/protocol';
import { StoreError, type StoreErrorCode } from '../../store-error.ts';
import type { ModelOutcome } from './model-outcome.ts';

type Session = {
  readonly idleMs: number;
  /** Null if the session was used after the last step of the clock. */
  usedMs: number | null;
  finishedBefore: number;
  readonly outcomes: Map<number, { readonly nonce: number; readonly outcome: ModelOutcome }>;
};

/** The semantics of sessions, without limits. */
export class ModelSessions {
  readonly #sessions = new Map<bigint, Session>();
  #nowMs = 0;

  open(id: bigint, idleMs: number): void {
    if (this.#sessions.has(id)) throw new StoreError('session-exists');
    this.#sessions.set(id, { idleMs, usedMs: null, finishedBefore: 1, outcomes: new Map() });
  }

  close(id: bigint): void {
    this.#sessions.delete(id);
  }

  advance(toMs: number): void {
    if (toMs <= this.#nowMs) return;
    this.#nowMs = toMs;
    for (const [id, session] of this.#sessions) {
      if (session.usedMs !== null && toMs - session.usedMs >= session.idleMs) this.#sessions.delete(id);
      session.usedMs ??= toMs;
    }
  }

  /** Runs a write, or returns its first outcome. A refusal because of an old login is not kept. */
  once(
    { session: id, sequence, firstIncomplete, nonce, predecessors }: SessionStamp,
    refusal: StoreErrorCode | null,
    run: () => ModelOutcome,
  ): ModelOutcome {
    const session = this.#sessions.get(id);
    if (session === undefined) return 'session-expired';
    session.usedMs = null;
    session.finishedBefore = Math.max(session.finishedBefore, Math.min(sequence, firstIncomplete));
    if (sequence < session.finishedBefore) return 'request-finished';
    const first = session.outcomes.get(sequence);
    if (first !== undefined) return first.nonce === nonce ? first.outcome : 'session-shared';
    for (const each of predecessors?.sequences ?? [])
      if (each >= session.finishedBefore && !session.outcomes.has(each)) return 'out-of-order';
    if (refusal === 'auth-revision-old') return refusal;
    const outcome = refusal ?? run();
    session.outcomes.set(sequence, { nonce, outcome });
    return outcome;
  }
}
