import type { Clock, Timer } from '@quorate/replica';
import { replicaFailure } from '../errors/error-table.ts';
import type { Member } from '../member.ts';
import { requiresLeader } from '../calls/call-context.ts';
import type { StreamContext } from '../calls/stream-context.ts';

export type LeaderlessStreamsOptions = {
  readonly member: Pick<Member, 'status' | 'health'>;
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
};

/** Streams wait longer than calls, because reopening all of them at another member is expensive. */
const electionTimeoutsMax = 3;

/**
 * Ends streams so that their clients try another member. Streams with the metadata `hasleader: true` end when there has
 * been no leader for three election timeouts. All streams that carry data end when the member's disk hangs.
 */
export class LeaderlessStreams {
  readonly #options: LeaderlessStreamsOptions;
  readonly #open = new Map<StreamContext, { readonly carriesData: boolean }>();
  #timer: Timer | null = null;
  /** The number of consecutive checks that found no leader. A check runs once per election timeout. */
  #timeouts = 0;

  constructor(options: LeaderlessStreamsOptions) {
    this.#options = options;
  }

  add(context: StreamContext, carriesData: boolean): void {
    if (!carriesData && !requiresLeader(context)) return;
    this.#open.set(context, { carriesData });
    this.#arm();
  }

  delete(context: StreamContext): void {
    if (this.#open.delete(context) && this.#open.size === 0) this.#disarm();
  }

  #arm(): void {
    if (this.#timer !== null) return;
    const { clock, electionTimeoutMs } = this.#options;
    this.#timer = clock.setTimer(electionTimeoutMs, () => {
      this.#timer = null;
      this.#checkLeader();
      if (this.#open.size > 0) this.#arm();
    });
  }

  #disarm(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#timeouts = 0;
  }

  #checkLeader(): void {
    const { member } = this.#options;
    this.#timeouts = member.status().leader === null ? this.#timeouts + 1 : 0;
    const isLeaderless = this.#timeouts >= electionTimeoutsMax;
    const { isRefusing } = member.health;
    if (!isLeaderless && !isRefusing) return;
    for (const [context, { carriesData }] of this.#open) {
      if (isRefusing && carriesData) context.fail(replicaFailure('disk-hung'));
      else if (isLeaderless && requiresLeader(context)) context.fail(replicaFailure('no-leader'));
    }
  }
}
