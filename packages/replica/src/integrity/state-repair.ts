import type { MemberId } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { Leadership } from '../membership/leadership.ts';
import { ReplicaError } from '../replica-error.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';

/** The time limit of a leadership transfer, in milliseconds. */
const handOverMs = 5_000;

/**
 * Replaces a wrong state machine with a snapshot of another member. Until the snapshot is complete, the member votes
 * and keeps its log and its state machine, and a crash changes nothing. Then the member stops. Its owner quarantines
 * the old state machine, and the next start installs the snapshot.
 */
export class StateRepair {
  readonly #driver: Driver;
  readonly #snapshots: Snapshots;
  readonly #leadership: Leadership;
  #attempts = 0;

  constructor(driver: Driver, snapshots: Snapshots, leadership: Leadership) {
    this.#driver = driver;
    this.#snapshots = snapshots;
    this.#leadership = leadership;
  }

  /**
   * Tries to fetch a snapshot from one of the members with the majority's records, a different one each time. Rejects
   * if the leadership transfer fails. If the member still runs afterwards, the caller must compare again before the
   * next attempt.
   */
  async attempt(sources: readonly MemberId[]): Promise<void> {
    const { clock, logger } = this.#driver;
    const source = sources[this.#attempts % sources.length];
    if (source === undefined) return;
    this.#attempts += 1;
    logger.warn(
      {},
      `the data of this member differs from that of the majority: fetching a snapshot from ${this.#driver.nameOf(source)} to replace it`,
    );
    await this.#leadership.handOver({ deadlineMs: clock.monotonicMs() + handOverMs });
    if (!(await this.#snapshots.fetchReplacement(source))) return;
    // This member may have been elected meanwhile.
    await this.#leadership.handOver({ deadlineMs: clock.monotonicMs() + handOverMs });
    this.#driver.fail(
      new ReplicaError(
        'corrupt',
        'the data of this member differs from that of the majority: it is replaced by that of another member',
      ),
    );
  }
}
