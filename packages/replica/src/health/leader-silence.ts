import type { MemberId, Message, MonotonicMs, Term } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';
import { Peak } from '../driver/peak.ts';

/** A leader is silent after this many times the longest pause between its messages. */
const pauseFactor = 2.5;

/**
 * Tells the core that its leader is silent before the election timeout has passed, if the messages of leaders have come
 * steadily. The timeout only has to be much longer than the time between heartbeats (Raft, section 5.6).
 *
 * Pauses are measured by the clock and silence in ticks. So a stall of this member itself only makes it wait longer.
 */
export class LeaderSilence implements Feature {
  readonly #driver: Driver;
  readonly #silenceMinMs: number;
  readonly #longestPause: Peak;
  /**
   * The last message of each recent leader. A leader that was replaced needlessly is heard from again, and its pause
   * then counts.
   */
  readonly #heard = new Map<MemberId, { readonly term: Term; atMs: MonotonicMs }>();
  /** For how many ticks this member has known a leader. */
  #observedTicks = 0;

  constructor(driver: Driver, silenceMinMs: number) {
    this.#driver = driver;
    this.#silenceMinMs = silenceMinMs;
    this.#longestPause = new Peak(driver.clock.monotonicMs());
  }

  received({ type, from, term }: Message): void {
    if (type !== 'heartbeat-request' && type !== 'append-request') return;
    const nowMs = this.#driver.clock.monotonicMs();
    const heard = this.#heard.get(from);
    if (heard?.term === term) {
      this.#longestPause.add(nowMs - heard.atMs);
      heard.atMs = nowMs;
    } else {
      this.#heard.set(from, { term, atMs: nowMs });
    }
  }

  ticked(nowMs: MonotonicMs): void {
    const { core, options, electionTimeoutMs } = this.#driver;
    this.#longestPause.tick(nowMs);
    // A longer pause is an outage, which says nothing about the next leader.
    for (const [id, { atMs }] of this.#heard)
      if (nowMs - atMs > 2 * electionTimeoutMs) this.#heard.delete(id);
    if (core.leader === null) return;
    const { electionTimeoutTicks, heartbeatTicks } = options.raft;
    this.#observedTicks += 1;
    if (core.role !== 'follower' || this.#observedTicks < electionTimeoutTicks) return;
    const pauseMs = Math.max(this.#longestPause.value, heartbeatTicks * options.tickMs);
    const { elapsedTicks } = core.state.election;
    const isSilent = elapsedTicks * options.tickMs >= Math.max(this.#silenceMinMs, pauseFactor * pauseMs);
    if (isSilent && elapsedTicks < electionTimeoutTicks) this.#driver.step({ type: 'leader-silent' });
  }
}
