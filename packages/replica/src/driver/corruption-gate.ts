import type { Store } from '@quorate/kv';
import { type AlarmMember, AlarmType } from '@quorate/protocol';
import type { MemberId } from '@quorate/raft';
import { ReplicaError } from '../replica-error.ts';

/** Whether this member may serve its data. It may not while an alarm CORRUPT names it or all members (0), or while STALE is raised. */
export class CorruptionGate {
  /**
   * Set when this member has compared all its records since the alarm and no member differs. That does not clear the
   * alarm, but other members may fetch its snapshots. Otherwise a majority that needs a snapshot could never be
   * compared, and the alarm would never be cleared.
   */
  isUnopposed = false;
  readonly #memberId: MemberId;
  readonly #store: Pick<Store, 'alarms'>;

  constructor(memberId: MemberId, store: Pick<Store, 'alarms'>) {
    this.#memberId = memberId;
    this.#store = store;
  }

  /** Whether an alarm CORRUPT concerns this member, or the alarm STALE is raised. */
  get isUncertain(): boolean {
    return this.#store.alarms().some((each) => each.alarm === AlarmType.STALE || this.#accuses(each));
  }

  /** Throws a ReplicaError `corrupt` if this member must not serve. */
  check(): void {
    if (!this.isUncertain) return;
    const cause = this.#isAccused ? 'the alarm CORRUPT concerns this member' : 'the alarm STALE is raised';
    throw new ReplicaError('corrupt', `${cause}: it serves no data until the alarm is cleared`);
  }

  /**
   * Throws `corrupt` if other members must not fetch snapshots from this member. The alarm STALE does not forbid that,
   * so a stale cluster can still add members.
   */
  checkGiving(): void {
    if (!this.isUnopposed && this.#isAccused) this.check();
  }

  get #isAccused(): boolean {
    return this.#store.alarms().some((each) => this.#accuses(each));
  }

  #accuses({ alarm, memberID }: AlarmMember): boolean {
    return alarm === AlarmType.CORRUPT && (memberID === this.#memberId || memberID === 0n);
  }
}
