import { backoffDelayMs, type BackoffPolicy } from '../backoff.ts';
import type { Random } from '../clock.ts';
import type { QuorateError } from '../quorate-error.ts';
import type { CallFailure } from '../transport/call-failure.ts';
import type { ProbeResult } from './probe.ts';

/** How long other endpoints are preferred after a failure. */
const avoidance: BackoffPolicy = { baseMs: 200, maxMs: 5_000 };

export type HealthState =
  /** No attempt has failed since the last success, and none is overdue. */
  | 'healthy'
  /**
   * An attempt has failed since the last success. Other endpoints are preferred for a time that doubles with each
   * failure.
   */
  | 'failing'
  /**
   * An attempt is overdue, but the whole cluster may be slow. New calls prefer other members, and one request is hedged
   * as a trial.
   */
  | 'overdue'
  /**
   * An attempt is overdue, and another connection has answered instead. All overdue requests are hedged, and watches
   * move to another route.
   */
  | 'silent';

/** An overdue request that was copied to another member, to find out whether only this route's member is slow. */
export type Trial = { readonly isOver: boolean };

/**
 * What the client knows about the member behind one connection. DESIGN.md has the table of the transitions.
 *
 * Any code may read the state, but only this folder calls the `note` methods. Ticks are those of `Hedger`.
 */
export class RouteHealth {
  /** The number of failures since the last success. */
  #failures = 0;
  #avoidUntilMs = 0;

  /** The number of overdue attempts. */
  #overdue = 0;
  #overdueSinceTick = 0;
  #answeredTick = -1;
  /**
   * Stays true after the overdue attempts have ended, so a member that has not answered since needs no second trial.
   */
  #isSilenceProven = false;
  #trial: Trial | null = null;

  #served = 0;
  /** Whether the member has said since the last probe that it cannot serve. */
  #hasRefused = false;
  #loginRefusal: CallFailure | null = null;
  #memberId = 0n;

  /**
   * While attempts are overdue, the state ignores failures. The failures count again when those attempts have ended.
   */
  get state(): HealthState {
    if (this.#overdue > 0) return this.#isSilenceProven ? 'silent' : 'overdue';
    return this.#failures > 0 ? 'failing' : 'healthy';
  }

  /** Whether the state is `overdue` or `silent`. */
  get isLate(): boolean {
    return this.#overdue > 0;
  }

  /**
   * Whether the route is late, or has failed more than once in a row. A single failure may be just a lost connection.
   */
  get hasLastingTrouble(): boolean {
    return this.#failures > 1 || this.isLate;
  }

  /** Other endpoints are preferred until this time, because of a failure. */
  get avoidUntilMs(): number {
    return this.#avoidUntilMs;
  }

  /** The tick at which the route last became late. */
  get overdueSinceTick(): number {
    return this.#overdueSinceTick;
  }

  /** The trial that is under way. */
  get trial(): Trial | null {
    return this.#trial?.isOver === false ? this.#trial : null;
  }

  /** Counts the answers that needed a leader. While the count grows, the connection is useful, whatever its state. */
  get served(): number {
    return this.#served;
  }

  /**
   * The failure of the latest login here, if the client had to try another endpoint, as after a learner's refusal.
   * Otherwise null.
   */
  get loginRefusal(): CallFailure | null {
    return this.#loginRefusal;
  }

  /** The id of the member that answered last. 0n before the first answer, and for a member of another cluster. */
  get memberId(): bigint {
    return this.#memberId;
  }

  /** Whether a member of the cluster has answered here, so that the client's settings are right. */
  get hasWorked(): boolean {
    return this.#served > 0 || this.#memberId !== 0n;
  }

  isAvoided(nowMs: number): boolean {
    return this.#avoidUntilMs > nowMs;
  }

  /** Whether the route is `healthy`, or `failing` and due for another attempt. */
  takesCalls(nowMs: number): boolean {
    return !this.isLate && !this.isAvoided(nowMs);
  }

  /** `failing` becomes `healthy`. */
  noteSuccess(): void {
    this.#failures = 0;
    this.#avoidUntilMs = 0;
  }

  /** `healthy` becomes `failing`. */
  noteFailure(nowMs: number, random: Random): void {
    this.#failures += 1;
    this.#avoidUntilMs = nowMs + backoffDelayMs(this.#failures, avoidance, random);
  }

  /**
   * `healthy` and `failing` become `overdue`, or `silent` if the member's silence is already proven. `noteOverdueEnded`
   * must follow.
   */
  noteOverdue(tick: number): void {
    if (this.#overdue === 0) this.#overdueSinceTick = tick;
    this.#overdue += 1;
  }

  /** After the last overdue attempt, `overdue` and `silent` become `healthy` or `failing`. */
  noteOverdueEnded(): void {
    this.#overdue -= 1;
  }

  /** `silent` becomes `overdue`. Any answer counts, even one that no call is waiting for. */
  noteAnswer(tick: number): void {
    this.#answeredTick = tick;
    this.#isSilenceProven = false;
  }

  /**
   * Called when another member has answered a request that has been overdue here since `overdueTick`. `overdue` becomes
   * `silent`, unless this member has answered other requests meanwhile, and so is only busy.
   */
  noteOvertaken(overdueTick: number): void {
    if (this.#answeredTick < overdueTick) this.#isSilenceProven = true;
  }

  /**
   * Called when a new connection to the endpoint was served while this connection was not. `overdue` becomes `silent`.
   */
  noteReplaced(): void {
    this.#isSilenceProven = true;
  }

  noteTrial(trial: Trial): void {
    this.#trial = trial;
  }

  /**
   * Called when a hedged copy has failed, which says nothing about this member. If that copy was the trial, another
   * trial may begin.
   */
  noteFailedCopy(trial: Trial): void {
    if (this.#trial === trial) this.#trial = null;
  }

  noteServed(): void {
    this.#served += 1;
  }

  /**
   * Counts a successful probe as served. The result `alive` counts too, unless the member has refused a login or a
   * stream since the last probe.
   */
  noteProbe(found: ProbeResult): void {
    if (found === 'serves' || (found === 'alive' && !this.#hasRefused)) this.#served += 1;
    this.#hasRefused = false;
  }

  /**
   * Notes the error of a login or a stream. Unlike a probe, these show the member's state even without a valid token.
   */
  noteError({ code }: QuorateError): void {
    this.#hasRefused ||= code === 'learner' || code === 'no-leader' || code === 'corrupt';
  }

  /** `failure` is null if the login succeeded. */
  noteLogin(failure: CallFailure | null): void {
    this.#loginRefusal = failure?.advice === 'next-endpoint' ? failure : null;
    if (failure !== null) this.noteError(failure.error);
  }

  noteMember(id: bigint): void {
    this.#memberId = id;
  }
}
