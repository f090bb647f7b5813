import type { MemberId, MonotonicMs, RaftEvent } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import type { Feature, PeerAnswers } from '../driver/feature.ts';
import { Pauses } from '../pauses.ts';
import { PeerCallError } from '../peers/peer-call.ts';
import { ReplicaError } from '../replica-error.ts';
import { leaderFailure } from './leader-failure.ts';
import { checkTransfer, LeadershipTransfer } from './leadership-transfer.ts';
import type { Membership } from './membership.ts';

/** Transfers leadership to other members. */
export class Leadership implements Feature {
  readonly answers: PeerAnswers = {
    'transfer-leadership': async ({ to }, _from, call) => {
      await this.transferTo(to, call);
      return { type: 'transfer-leadership' };
    },
  };
  readonly #driver: Driver;
  readonly #membership: Membership;
  readonly #transfer = new LeadershipTransfer();
  readonly #pauses: Pauses;

  constructor(driver: Driver, membership: Membership) {
    this.#driver = driver;
    this.#membership = membership;
    this.#pauses = new Pauses(driver.clock);
  }

  /**
   * Asks the current leader, which may be this member, to transfer leadership to the voter `to`. Resolves when that
   * leader knows that `to` leads. Rejects like `transferTo`, or with `no-leader` if no leader is known before the
   * deadline.
   */
  async requestTransfer(to: MemberId, call: Call): Promise<void> {
    const { core, memberId, options } = this.#driver;
    for (;;) {
      this.#driver.checkCall(call);
      const { leader } = core;
      if (leader === to) return;
      try {
        if (leader === memberId) return await this.transferTo(to, call);
        if (leader !== null) {
          await this.#driver.callPeer(leader, { type: 'transfer-leadership', to }, call);
          return;
        }
      } catch (error) {
        const failure = error instanceof PeerCallError ? leaderFailure(error) : error;
        const isElsewhere = failure instanceof ReplicaError && failure.code === 'not-leader';
        if (!isElsewhere) throw failure;
      }
      await this.#pauses.pause(options.tickMs, call);
    }
  }

  /**
   * Transfers leadership to a voter. Resolves when this member knows that `to` is the leader. Rejects with `not-leader`
   * if this member does not lead, with `bad-transferee` if `to` is not a voter, or with `timed-out`.
   */
  async transferTo(to: MemberId, call: Call): Promise<void> {
    this.#driver.checkCall(call);
    checkTransfer(this.#driver.core.status(), to);
    if (to === this.#driver.memberId) return;
    const done = this.#transfer.begin(to, call);
    this.#driver.enqueue({ type: 'transfer-leadership', to });
    return done;
  }

  /**
   * Transfers leadership to the voter with the longest log, among those that are active and replicating. Does nothing
   * if this member does not lead, or if there is no such voter. Rejects like `transferTo`.
   */
  async handOver(call: Call): Promise<void> {
    const successor = this.#membership.successor();
    if (successor !== null) await this.transferTo(successor, call);
  }

  observed(event: RaftEvent): void {
    if (event.type === 'leader-changed') this.#transfer.leaderChanged(event.leader);
    else if (event.type === 'transfer-aborted') this.#transfer.aborted(event.to);
  }

  ticked(nowMs: MonotonicMs): void {
    this.#transfer.expire(nowMs);
  }

  stop(): void {
    this.#transfer.stop();
    this.#pauses.stop();
  }
}
