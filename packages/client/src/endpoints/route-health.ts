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
  /** An attempt has failed since the last success. Other endpoints are preferred for a time that doubles with each failure. */
  | 'failing'
  /** An attempt is overdue, but the whole cluster may be slow. New calls prefer other members, and one request is copied as a trial. */
  | 'overdue'
  /** An attempt is overdue, and another connection has answered in its stead. All overdue requests are copied, and watches move. */
  | 'silent';

/** A request that is overdue here and was copied to another member, to find out whether only this one is late. */
export type Trial = { readonly isOver: boolean };

/**
 * What the client knows about the member behind one connection. DESIGN.md has the table of the transitions.
 *
 * Anybody may ask it. Only this folder calls the `note` methods. Ticks are those of `Hedger`.
 */
export class RouteHealth {
  /** The number of failures since the last success. */
  #failures = 0;
  #avoidUntilMs = 0;

  /** The number of overdue attempts. */
  #overdue = 0;
  #overdueSinceTick = 0;
  #answeredTick = -1;
  /** It outlasts the overdue attempts, so a member that has answered nothing since needs no second trial. */
  #isSilenceProven = false;
  #trial: Trial | null = null;

  #served = 0;
  /** Whether the member has said since the last probe that it cannot serve. */
  #hasRefused = false;
  #loginRefusal: CallFailure | null = null;
  #memberId = 0n;

  /** Overdue attempts hide failures, which count again when those attempts have ended. */
  get state(): HealthState {
    if (this.#overdue > 0) return this.#isSilenceProven ? 'silent' : 'overdue';
    return this.#failures > 0 ? 'failing' : 'healthy';
  }

  /** Whether it is `overdue` or `silent`. */
  get isLate(): boolean {
    return this.#overdue > 0;
  }

  /** Whether more is wrong than one failure, which the loss of a connection explains. */
  get hasLastingTrouble(): boolean {
    return this.#failures > 1 || this.isLate;
  }

  /** Other endpoints are preferred until this time, because of a failure. */
  get avoidUntilMs(): number {
    return this.#avoidUntilMs;
  }

  /** When it last became late. */
  get overdueSinceTick(): number {
    return this.#overdueSinceTick;
  }

  /** The trial that is under way. */
  get trial(): Trial | null {
    return this.#trial?.isOver === false ? this.#trial : null;
  }

  /** Counts the answers that needed a leader. While it grows, the connection is of use, whatever its state. */
  get served(): number {
    return this.#served;
  }

  /** Why the member passed its latest login on to others, as a learner does. Null if it did not. */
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

  /** Whether it is `healthy`, or `failing` and due for another attempt. */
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

  /** `healthy` and `failing` become `overdue`, or `silent` if that was proven before. `noteOverdueEnded` must follow. */
  noteOverdue(tick: number): void {
    if (this.#overdue === 0) this.#overdueSinceTick = tick;
    this.#overdue += 1;
  }

  /** After the last overdue attempt, `overdue` and `silent` become `healthy` or `failing`. */
  noteOverdueEnded(): void {
    this.#overdue -= 1;
  }

  /** `silent` becomes `overdue`. Any answer counts, also one that no call waits for. */
  noteAnswer(tick: number): void {
    this.#answeredTick = tick;
    this.#isSilenceProven = false;
  }

  /** Another member has answered a request that is overdue here since that tick. `overdue` becomes `silent`, unless this one is only busy. */
  noteOvertaken(overdueTick: number): void {
    if (this.#answeredTick < overdueTick) this.#isSilenceProven = true;
  }

  /** A new connection to the endpoint was served while this one was not. `overdue` becomes `silent`. */
  noteReplaced(): void {
    this.#isSilenceProven = true;
  }

  noteTrial(trial: Trial): void {
    this.#trial = trial;
  }

  /** A copy has failed, which says nothing about this member. If it was the trial, another one may begin. */
  noteFailedCopy(trial: Trial): void {
    if (this.#trial === trial) this.#trial = null;
  }

  noteServed(): void {
    this.#served += 1;
  }

  /** A member that is only `alive` gets the benefit of the doubt, unless it has refused something since the last probe. */
  noteProbe(found: ProbeResult): void {
    if (found === 'serves' || (found === 'alive' && !this.#hasRefused)) this.#served += 1;
    this.#hasRefused = false;
  }

  /** Notes the error of a login or a stream. Unlike a probe, those learn the member's state even without a valid token. */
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
