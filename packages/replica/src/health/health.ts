import { formatMemberId, type MemberId, type MonotonicMs, type RaftEvent, votersOf } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { Feature, PeerAnswers } from '../driver/feature.ts';
import { type Condition, PeerCallError } from '../peers/peer-call.ts';
import { ReplicaError } from '../replica-error.ts';
import { LoopDelay } from '../driver/delays.ts';
import {
  type Conditions,
  type HandoverReason,
  healthySuccessor,
  type Impairment,
  isFarBehindQuorum,
  preferredSuccessor,
  slowMinMs,
} from './handover-rules.ts';

/** A leader's write counts as hung after both `hangMinMs` and `hangFactor` times the longest recent flush. */
const hangMinMs = 400;
const hangFactor = 2.5;
/** The time between two polls of the peers. A new leader also leads for at least this long, unless its disk hangs. */
const askingPauseMs = 1000;
/** The time between two handovers of one member. A transfer that fails holds writes back for an election timeout. */
const handoverPauseMs = 10_000;
/** For how long a member declines to lead after its start, and after any transfer: it may be about to stop or leave. */
const restAfterStartMs = 2000;
const restAfterTransferMs = 10_000;
/**
 * For how long a member declines to lead after a handover for bad health. The time doubles with each such handover,
 * because the load that made the member slow may follow the leader.
 */
const restAfterHandoverMinMs = 30_000;
const restAfterHandoverMaxMs = 10 * 60 * 1000;

/** What operators see of a member's health. */
export type HealthReport = Pick<Health, 'diskHungMs' | 'isRefusing' | 'handovers' | 'leaderPriority'>;

const refusal = 'the disk of this member does not answer; use another member';

/**
 * Makes a leader hand over leadership if it is far slower than a quorum of the others, or if a healthy voter has a higher priority.
 * It uses an ordinary transfer (dissertation, section 3.10), so no safety depends on what is measured here.
 */
export class Health implements Feature {
  readonly answers: PeerAnswers = {
    condition: async () => ({ type: 'condition', ...this.#condition() }),
  };
  readonly leaderPriority: number;
  /** The handovers that this member has begun. */
  readonly handovers: Record<HandoverReason, number> = {
    'hung-disk': 0,
    'slow-disk': 0,
    'slow-event-loop': 0,
    priority: 0,
  };
  readonly #driver: Driver;
  readonly #loop: LoopDelay;
  #asking: Promise<void> | null = null;
  #askedMs = Number.NEGATIVE_INFINITY;
  #electedMs = Number.NEGATIVE_INFINITY;
  #handedOverMs = Number.NEGATIVE_INFINITY;
  #restsUntilMs: MonotonicMs;
  #restAfterHandoverMs = restAfterHandoverMinMs;
  /** Priorities change only with a restart, so a leader asks only until it knows that no voter has a higher one. */
  #mayBeOutranked = false;
  #isHangLogged = false;
  /** Whether the last poll during the current disk hang found a far quicker quorum without this member. */
  #areOthersWell = false;

  constructor(driver: Driver) {
    this.#driver = driver;
    this.leaderPriority = driver.options.health.leaderPriority;
    this.#loop = new LoopDelay(driver.options.tickMs);
    this.#restsUntilMs = driver.clock.monotonicMs() + restAfterStartMs;
  }

  /** For how long the log's disk has not answered. 0 unless that is two election timeouts or more. */
  get diskHungMs(): number {
    const { persister, clock, electionTimeoutMs } = this.#driver;
    const isHung = this.#writingMs >= Math.max(2 * electionTimeoutMs, 2 * hangMinMs);
    return isHung ? Math.round(persister.delay.writingMs(clock.monotonicMs())) : 0;
  }

  /** Whether clients should use another member. */
  get isRefusing(): boolean {
    return this.#areOthersWell && this.diskHungMs > 0;
  }

  admit(): void {
    if (this.isRefusing) throw new ReplicaError('disk-hung', refusal);
  }

  settles(): null {
    this.admit();
    return null;
  }

  connected(): void {
    this.#mayBeOutranked = true;
  }

  observed(event: RaftEvent): void {
    if (event.type === 'configuration-changed') this.#mayBeOutranked = true;
    else if (event.type === 'transfer-started') this.#rest(restAfterTransferMs);
    else if (event.type === 'role-changed' && event.role === 'leader') {
      this.#electedMs = this.#driver.clock.monotonicMs();
      this.#mayBeOutranked = true;
    }
  }

  ticked(nowMs: MonotonicMs): void {
    this.#loop.tick(nowMs);
    this.#driver.persister.delay.tick(nowMs);
    this.#logHang();
    if (this.#asking !== null || !this.#mustAsk(nowMs)) return;
    this.#askedMs = nowMs;
    this.#asking = this.#askAndDecide()
      .catch((error: unknown) => {
        if (!this.#driver.isStopped) this.#driver.fail(error);
      })
      .finally(() => (this.#asking = null));
  }

  async close(): Promise<void> {
    await this.#asking;
  }

  /** For how long the running write has lasted, by the ticks. The installation of a snapshot may hold the log for long. */
  get #writingMs(): number {
    const { core, persister, options } = this.#driver;
    return core.state.installing === null ? persister.delay.writingTicks * options.tickMs : 0;
  }

  #impairment(nowMs: MonotonicMs): Impairment | null {
    const { persister, options, electionTimeoutMs } = this.#driver;
    const disk = persister.delay;
    // Whoever sets a longer timeout than the default second expects longer delays too.
    const patience = Math.max(1, electionTimeoutMs / 1000);
    const hangMs = Math.max(patience * hangMinMs, 2 * options.tickMs, hangFactor * disk.longestMs);
    if (this.#writingMs >= hangMs || this.diskHungMs > 0)
      return { reason: 'hung-disk', delayMs: disk.writingMs(nowMs) };
    const [diskMs, loopMs] = [disk.lastingMs(nowMs), this.#loop.lastingMs];
    if (Math.max(diskMs, loopMs) < patience * slowMinMs) return null;
    return diskMs > loopMs
      ? { reason: 'slow-disk', delayMs: diskMs }
      : { reason: 'slow-event-loop', delayMs: loopMs };
  }

  /**
   * A member judges itself by its sustained delay but reports its latest delay, so an equally slow peer never looks
   * better.
   */
  #condition(): Condition {
    const { clock, persister, corruptionGate } = this.#driver;
    const nowMs = clock.monotonicMs();
    return {
      delayMs: Math.round(Math.max(persister.delay.recentMs(nowMs), this.#loop.recentMs)),
      priority: this.leaderPriority,
      declines: nowMs < this.#restsUntilMs || corruptionGate.isUncertain,
    };
  }

  #mustAsk(nowMs: MonotonicMs): boolean {
    const isLeader = this.#driver.core.role === 'leader';
    const impairment = isLeader ? this.#impairment(nowMs) : null;
    const isUrgent = impairment?.reason === 'hung-disk' && this.#mayHandOver(impairment, nowMs);
    // A hung write shortens the pause, so that an earlier poll about something else does not delay the handover.
    if (nowMs - this.#askedMs < (isUrgent ? hangMinMs : askingPauseMs)) return false;
    if (this.diskHungMs > 0) return true;
    return isLeader && (impairment !== null || this.#mayBeOutranked) && this.#mayHandOver(impairment, nowMs);
  }

  #mayHandOver(impairment: Impairment | null, nowMs: MonotonicMs): boolean {
    const { role } = this.#driver.core.state;
    if (role.kind !== 'leader' || role.transfer !== null) return false;
    if (impairment?.reason === 'hung-disk') return true;
    return nowMs - this.#electedMs >= askingPauseMs && nowMs - this.#handedOverMs >= handoverPauseMs;
  }

  async #askAndDecide(): Promise<void> {
    const { core, clock } = this.#driver;
    this.#mayBeOutranked = false;
    const conditions = await this.#ask();
    if (this.#driver.isStopped) return;
    const nowMs = clock.monotonicMs();
    const status = core.status();
    const { diskHungMs } = this;
    this.#areOthersWell = diskHungMs > 0 && isFarBehindQuorum(status.configuration, diskHungMs, conditions);
    if (this.isRefusing) this.#driver.failRequests('disk-hung', refusal);
    const impairment = this.#impairment(nowMs);
    if (!this.#mayHandOver(impairment, nowMs)) return;
    const healthy = impairment === null ? null : healthySuccessor(status, impairment, conditions);
    const to = healthy ?? preferredSuccessor(status, this.#condition(), conditions);
    if (to !== null) this.#handOver(to, healthy === null ? null : impairment, conditions, nowMs);
  }

  /** Polls the other voters. The result omits voters that do not answer in time. */
  async #ask(): Promise<Conditions> {
    const { core, clock, memberId, options, electionTimeoutMs } = this.#driver;
    const call = { deadlineMs: clock.monotonicMs() + Math.max(2 * options.tickMs, electionTimeoutMs / 5) };
    const conditions = new Map<MemberId, Condition>();
    const ask = async (id: MemberId): Promise<void> => {
      try {
        const condition = await this.#driver.callPeer(id, { type: 'condition' }, call);
        conditions.set(id, condition);
        this.#mayBeOutranked ||= condition.priority > this.leaderPriority;
      } catch (error) {
        if (!(error instanceof PeerCallError)) throw error;
        this.#mayBeOutranked = true;
      }
    };
    await Promise.all(
      votersOf(core.configuration)
        .filter((id) => id !== memberId)
        .map(ask),
    );
    return conditions;
  }

  #handOver(to: MemberId, impairment: Impairment | null, conditions: Conditions, nowMs: MonotonicMs): void {
    const { logger } = this.#driver;
    const reason = impairment?.reason ?? 'priority';
    const name = this.#driver.nameOf(to);
    const fields = { to: formatMemberId(to), reason };
    if (impairment === null) {
      logger.info(fields, `handing leadership over to ${name}, which has a higher priority`);
    } else {
      const others = `${name} has a delay of ${conditions.get(to)?.delayMs} ms`;
      logger.warn(fields, `handing leadership over: ${describe(impairment)}, and ${others}`);
      if (nowMs - this.#restsUntilMs > restAfterHandoverMaxMs)
        this.#restAfterHandoverMs = restAfterHandoverMinMs;
      this.#rest(this.#restAfterHandoverMs);
      this.#restAfterHandoverMs = Math.min(2 * this.#restAfterHandoverMs, restAfterHandoverMaxMs);
    }
    this.handovers[reason] += 1;
    this.#handedOverMs = nowMs;
    this.#driver.enqueue({ type: 'transfer-leadership', to });
  }

  #rest(ms: number): void {
    this.#restsUntilMs = Math.max(this.#restsUntilMs, this.#driver.clock.monotonicMs() + ms);
  }

  #logHang(): void {
    const { diskHungMs } = this;
    if (diskHungMs > 0 === this.#isHangLogged) return;
    this.#isHangLogged = diskHungMs > 0;
    if (this.#isHangLogged) {
      const message = `the disk has not answered a write to the log for ${diskHungMs} ms; check the volume of the data directory`;
      this.#driver.logger.error({ diskHungMs }, message);
    } else {
      this.#areOthersWell = false;
      this.#driver.logger.info({}, 'the disk answers again');
    }
  }
}

function describe({ reason, delayMs }: Impairment): string {
  const ms = Math.round(delayMs);
  switch (reason) {
    case 'hung-disk':
      return `the disk has not answered for ${ms} ms`;
    case 'slow-disk':
      return `the disk takes ${ms} ms for a flush`;
    case 'slow-event-loop':
      return `requests wait ${ms} ms for the event loop`;
  }
}
