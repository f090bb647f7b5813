import { thisMember } from '@quorate/kv';
import type { MonotonicMs, RaftCore, Term } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import type { AppliedBatch, Feature } from '../driver/feature.ts';
import { randomId } from '../random-id.ts';
import { ReplicaError } from '../replica-error.ts';

/** How long a client session may be idle, in milliseconds. */
const idleDefaultMs = 10 * 60 * 1000;
const idleMinMs = 60 * 1000;
const idleMaxMs = 24 * 60 * 60 * 1000;
/** How often the session clock is written to the log. */
const stepMinMs = idleMinMs / 4;
/**
 * The most time that one step adds. A leader that was paused for longer loses the rest, so the session clock falls
 * behind.
 */
export const stepMaxMs = idleMinMs / 2;
/**
 * A leader that stops before its first step of the session clock logs no time. Sessions that short-lived programs leave
 * open would then never expire, and fill the table. So a leader that inherits this many sessions begins with a step.
 */
const inheritedMinSessions = 16;
/**
 * The length of that first step if there are other voters. It is short, because clients need their sessions most during
 * repeated elections.
 */
const electionStepMs = 1000;

/** The part of the driver that is used here. */
export type SessionDriver = Pick<
  Driver,
  'store' | 'clock' | 'random' | 'logger' | 'electionTimeoutMs' | 'propose' | 'proposeOnce'
> & {
  readonly core: Pick<RaftCore, 'role' | 'term'> & Partial<Pick<RaftCore, 'configuration'>>;
};

/** The time that a leader has measured, but not written to the log. */
type Measure = { readonly term: Term; sinceMs: MonotonicMs; isProposed: boolean };

/**
 * Opens and closes client sessions, and expires idle sessions. The leader measures the time in which sessions exist,
 * and writes it to the log, so that a session ends at the same entry on every member.
 */
export class SessionService implements Feature {
  readonly #driver: SessionDriver;
  /** Null if this member does not lead, or does not know all sessions yet. */
  #measure: Measure | null = null;

  constructor(driver: SessionDriver) {
    this.#driver = driver;
  }

  /**
   * Opens a session that ends when it is not used for `idleMs`; 0 means ten minutes. The call cannot be a write of
   * another session: a retry opens a second session, which does no harm.
   */
  async open(idleMs: number, call: Call): Promise<{ readonly id: bigint; readonly idleMs: number }> {
    const id = randomId(this.#driver.random);
    const allowedMs = idleMs === 0 ? idleDefaultMs : Math.min(Math.max(idleMs, idleMinMs), idleMaxMs);
    const openSession = { id, idleMs: allowedMs };
    await this.#driver.propose({ $case: 'openSession', openSession }, { ...call, session: undefined });
    return { id, idleMs: allowedMs };
  }

  /** Ends a session, if it exists. */
  async end(id: bigint, call: Call): Promise<void> {
    const closeSession = { id };
    await this.#driver.propose({ $case: 'closeSession', closeSession }, { ...call, session: undefined });
  }

  applied({ last }: AppliedBatch): void {
    const { core } = this.#driver;
    if (core.role !== 'leader') {
      this.#measure = null;
    } else if (core.term === last.term && this.#measure?.term !== core.term) {
      // All entries of earlier leaders are applied (Raft, section 5.4.2), and with them the time that they measured.
      this.#beginTerm();
    }
  }

  ticked(nowMs: MonotonicMs): void {
    const measure = this.#measure;
    const { core, store } = this.#driver;
    if (measure === null || measure.isProposed || core.role !== 'leader' || core.term !== measure.term)
      return;
    if (store.sessions.size === 0) {
      measure.sinceMs = nowMs;
    } else if (nowMs - measure.sinceMs >= stepMinMs) {
      void this.#advance(measure, nowMs);
    }
  }

  #beginTerm(): void {
    const { core, clock, store } = this.#driver;
    const nowMs = clock.monotonicMs();
    this.#measure = { term: core.term, sinceMs: nowMs, isProposed: false };
    if (store.sessions.size < inheritedMinSessions) return;
    this.#measure.sinceMs -= core.configuration?.voters.length === 1 ? stepMinMs : electionStepMs;
    void this.#advance(this.#measure, nowMs);
  }

  async #advance(measure: Measure, nowMs: MonotonicMs): Promise<void> {
    const { term, sinceMs } = measure;
    measure.isProposed = true;
    try {
      const toMs = this.#driver.store.sessions.clockMs + Math.min(Math.floor(nowMs - sinceMs), stepMaxMs);
      const call = { deadlineMs: nowMs + 5 * this.#driver.electionTimeoutMs, author: thisMember };
      await this.#driver.proposeOnce(
        { $case: 'advanceSessionClock', advanceSessionClock: { term, toMs } },
        call,
      );
      measure.sinceMs = nowMs;
    } catch (error) {
      // The step may still be applied. A late clock does no harm, but this time must not count twice.
      if (error instanceof ReplicaError && error.code === 'unknown-outcome') measure.sinceMs = nowMs;
      this.#driver.logger.debug({ err: error }, 'could not log the time of sessions yet');
    }
    measure.isProposed = false;
  }
}
