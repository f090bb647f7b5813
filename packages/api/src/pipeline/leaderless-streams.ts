import type { Clock, Replica, Timer } from '@quorate/replica';
import { replicaFailure } from '../errors/error-table.ts';
import { requiresLeader } from '../calls/call-context.ts';
import type { StreamContext } from '../calls/stream-context.ts';

export type LeaderlessStreamsOptions = {
  readonly member: Pick<Replica, 'status'>;
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
};

/** Streams wait longer than calls, because reopening all of them at another member is expensive. */
const electionTimeoutsMax = 3;

/**
 * Ends streams with the metadata `hasleader: true` when there has been no leader for three election timeouts, so that
 * the clients try another member.
 */
export class LeaderlessStreams {
  readonly #options: LeaderlessStreamsOptions;
  readonly #open = new Set<StreamContext>();
  #timer: Timer | null = null;
  /** The number of successive checks that found no leader. There is one each election timeout. */
  #timeouts = 0;

  constructor(options: LeaderlessStreamsOptions) {
    this.#options = options;
  }

  add(context: StreamContext): void {
    if (!requiresLeader(context)) return;
    this.#open.add(context);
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
      this.#look();
      if (this.#open.size > 0) this.#arm();
    });
  }

  #disarm(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#timeouts = 0;
  }

  #look(): void {
    this.#timeouts = this.#options.member.status().leader === null ? this.#timeouts + 1 : 0;
    if (this.#timeouts < electionTimeoutsMax) return;
    for (const context of this.#open) context.fail(replicaFailure('no-leader'));
  }
}
