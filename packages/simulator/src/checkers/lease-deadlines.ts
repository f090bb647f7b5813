import { decodeCommand, type Lease } from '@quorate/kv';
import type { Entry, Input, MemberId, Output, RaftCore } from '@quorate/raft';
import type { Replica } from '@quorate/replica';
import type { MemberIdentity, Report, RunObserver } from '../cluster/run-observer.ts';
import type { RunPlan } from '../plan/plan.ts';

/** The precision of a leader's deadlines. */
const slotMs = 100;
/** The timers of granted leases pause when committed entries have waited so long (docs/reference/limits.md). */
const backlogMs = 250;
/** A member takes a larger difference between its two clocks for a jump of the clock. */
const jumpMinMs = 1000;
/** The rounds in which a leader confirms that it leads, and proposes, commits and applies an entry. */
const roundsMax = 4;
/** A new leader begins to count when it has applied its first entry, and has compared the clocks. */
const startRounds = 2;

type DeadlinePlan = Pick<RunPlan, 'clockRates' | 'tickMs' | 'electionTimeoutTicks' | 'faults' | 'limits'>;
type Member = Pick<Replica, 'store' | 'measures' | 'isIsolated'>;

/** What a leader has to have counted of one lease. */
type Timer = {
  readonly lease: Lease;
  /** The true time at which the lease was first seen after its grant or its last renewal. */
  readonly sinceUs: number;
  /** The time of the present leadership at which the whole TTL was left. It may be negative. */
  readonly originMs: number;
  /** The rounds that have begun and ended since half of the TTL was over, and since all of it was. */
  roundsAfterHalf: number;
  roundsAfterEnd: number;
};

/** It is over when a majority has answered a later heartbeat, and the leader has applied what its log had at the start. */
type Round = {
  readonly heartbeat: number;
  readonly index: number;
  readonly atUs: number;
  readonly atMs: number;
  /** Whether the leader may have refused writes in it, its own too. */
  mayHaveRefused: boolean;
};

type Leadership = {
  readonly term: number;
  round: Round | null;
  rounds: number;
  /** For how long the timers of granted leases have run, at the rate of the slowest clock. */
  countedMs: number;
  countedUntilUs: number;
  backlogSinceUs: number | null;
  /** The silent voters for whose clocks it may wait, and until when. Null until it has applied its first entry. */
  clockWait: { readonly voters: Set<MemberId>; readonly untilUs: number } | null;
};

/**
 * Checks that each lease ends when its TTL has passed since its last renewal, during the faults too. A renewal that has reached
 * any member counts, also if it failed. As docs/reference/limits.md says:
 *
 * - A change of leaders adds to a granted lease the time without a leader, and at most half of the TTL.
 * - It adds nothing to the TTL of a key, unless a clock was wrong. Then it may add the whole TTL.
 *
 * Faults make a leader arbitrarily slow. So the time that it gets for the end is not in milliseconds, but in the rounds that it completes
 * while it takes writes.
 */
export class LeaseDeadlines implements RunObserver {
  readonly #report: Report;
  readonly #nowUs: () => number;
  readonly #slowestRate: number;
  readonly #precisionMs: number;
  readonly #clocksRightUntilUs: number;
  readonly #writesMax: number;
  readonly #electionTimeoutUs: number;
  readonly #members = new Map<number, Member>();
  readonly #timers = new Map<bigint, Timer>();
  #leadership: Leadership | null = null;
  #lastIndex = 0;

  constructor(report: Report, plan: DeadlinePlan, nowUs: () => number) {
    this.#report = report;
    this.#nowUs = nowUs;
    this.#slowestRate = Math.min(1, ...plan.clockRates);
    this.#precisionMs = slotMs + plan.tickMs;
    this.#electionTimeoutUs = (plan.tickMs * plan.electionTimeoutTicks * 1000) / this.#slowestRate;
    this.#writesMax = plan.limits.pendingProposalsMax;
    // A member cannot tell a leap or a long drift of its monotonic clock from a jump of the clock.
    const jumps = plan.faults.filter(({ kind }) => kind === 'wall-clock-jump' || kind === 'clock-leap');
    const driftedAtMs = plan.clockRates.map((rate) => jumpMinMs / Math.abs(rate - 1));
    this.#clocksRightUntilUs = Math.min(...jumps.map(({ atMs }) => atMs), ...driftedAtMs) * 1000;
  }

  memberStarted({ host }: MemberIdentity, member: Member): void {
    this.#members.set(host, member);
  }

  processDied({ host }: MemberIdentity): void {
    this.#members.delete(host);
  }

  renewalSeen(id: bigint): void {
    this.#timers.delete(id);
  }

  coreStepped({ host, id }: MemberIdentity, core: RaftCore, input: Input, output: Output): void {
    for (const entry of output.entriesToApply) this.#noteGrant(entry);
    const { role, term, log, commit } = core.state;
    const member = this.#members.get(host);
    if (role.kind !== 'leader' || member === undefined || term < (this.#leadership?.term ?? 0)) return;
    const { store } = member;
    const leadership = this.#leadership?.term === term ? this.#leadership : this.#begin(term, store);
    this.#count(leadership, commit > store.appliedIndex);
    if (leadership.clockWait === null && !store.isInstalling && store.appliedTerm === term) {
      const mayWait = Iterator.from(store.leases()).some((lease) => this.#isClockUncertain(lease));
      const voters = new Set(core.configuration.voters.filter((voter) => mayWait && voter !== id));
      leadership.clockWait = { voters, untilUs: this.#nowUs() + this.#electionTimeoutUs };
    }
    if (input.type === 'message') leadership.clockWait?.voters.delete(input.message.from);
    const { round } = leadership;
    if (round !== null && this.#timers.size > 0) {
      round.mayHaveRefused ||=
        output.proposalsRefused.length > 0 || member.measures().pendingWrites >= this.#writesMax;
    }
    if (input.type !== 'tick' || store.isInstalling || store.isWithinEntry) return;
    if (round !== null) {
      round.mayHaveRefused ||= member.isIsolated || role.transfer !== null;
      if (role.rounds.confirmed < round.heartbeat || store.appliedIndex < round.index) return;
      leadership.rounds += 1;
      this.#judge(store.leases(), round, leadership);
    }
    const start = { atUs: this.#nowUs(), atMs: leadership.countedMs, mayHaveRefused: false };
    leadership.round = { heartbeat: role.rounds.started + 1, index: log.lastIndex, ...start };
  }

  /** An id may be granted again between two rounds. */
  #noteGrant(entry: Entry): void {
    if (entry.index <= this.#lastIndex) return;
    this.#lastIndex = entry.index;
    if (entry.kind !== 'command' || this.#timers.size === 0) return;
    const { body } = decodeCommand(entry.data);
    if (body.$case === 'leaseGrant') this.#timers.delete(body.leaseGrant.ID);
  }

  /** The new leader inherits half of the TTL if an earlier one has had the rounds to log that. */
  #begin(term: number, store: Member['store']): Leadership {
    const isReadable = !store.isInstalling && store.fault === null;
    for (const [id, timer] of this.#timers) {
      const isLogged = timer.roundsAfterHalf >= roundsMax && !this.#isClockUncertain(timer.lease);
      const originMs = isLogged ? -timer.lease.ttlSeconds * 500 : 0;
      const roundsAfterHalf = isLogged ? roundsMax : 0;
      // Each store has its own lease objects, and `#judge` takes another object for a lease that a put has brought back.
      const lease = (isReadable ? store.lease(id) : undefined) ?? timer.lease;
      this.#timers.set(id, { ...timer, lease, originMs, roundsAfterHalf, roundsAfterEnd: 0 });
    }
    const counted = { countedMs: 0, countedUntilUs: this.#nowUs(), backlogSinceUs: null };
    this.#leadership = { term, round: null, rounds: 0, clockWait: null, ...counted };
    return this.#leadership;
  }

  #count(leadership: Leadership, hasBacklog: boolean): void {
    const nowUs = this.#nowUs();
    const untilUs = Math.min(
      nowUs,
      (leadership.backlogSinceUs ?? nowUs) + backlogMs * 1000 * this.#slowestRate,
    );
    const { clockWait, countedUntilUs } = leadership;
    const fromUs = Math.max(
      countedUntilUs,
      clockWait !== null && clockWait.voters.size > 0 ? clockWait.untilUs : 0,
    );
    if (leadership.rounds >= startRounds)
      leadership.countedMs += (Math.max(0, untilUs - fromUs) / 1000) * this.#slowestRate;
    leadership.countedUntilUs = nowUs;
    leadership.backlogSinceUs = hasBacklog ? (leadership.backlogSinceUs ?? nowUs) : null;
  }

  #isClockUncertain({ endDateMs }: Lease): boolean {
    return endDateMs !== undefined && this.#nowUs() >= this.#clocksRightUntilUs;
  }

  #judge(leases: Iterable<Lease>, round: Round, { countedMs, rounds, term }: Leadership): void {
    const nowUs = this.#nowUs();
    const gone = new Set(this.#timers.keys());
    for (const lease of leases) {
      const { id, ttlSeconds } = lease;
      const timer = gone.delete(id) ? this.#timers.get(id) : undefined;
      // A put brings an emptied lease back with the time that the wall clock leaves it.
      if (timer === undefined || (timer.lease !== lease && this.#isClockUncertain(lease))) {
        this.#timers.set(id, {
          lease,
          sinceUs: nowUs,
          originMs: countedMs,
          roundsAfterHalf: 0,
          roundsAfterEnd: 0,
        });
        continue;
      }
      if (timer.lease !== lease && lease.endDateMs !== undefined) {
        // That time was computed when the put was proposed, but counts from its commit, which this round has waited for.
        this.#timers.set(id, { ...timer, lease, sinceUs: timer.sinceUs + nowUs - round.atUs });
        continue;
      }
      if (rounds <= startRounds || round.mayHaveRefused) continue;
      const isByWallClock = lease.endDateMs !== undefined && !this.#isClockUncertain(lease);
      const trueMs = ((round.atUs - timer.sinceUs) / 1000) * this.#slowestRate;
      const ledMs = round.atMs - timer.originMs - this.#precisionMs;
      if (ledMs >= ttlSeconds * 500) timer.roundsAfterHalf += 1;
      if ((isByWallClock ? trueMs - this.#precisionMs : ledMs) >= ttlSeconds * 1000)
        timer.roundsAfterEnd += 1;
      if (timer.roundsAfterEnd < roundsMax) continue;
      this.#report({
        property: 'lease-overdue',
        explanation: `lease ${id} of ${ttlSeconds} s exists ${Math.round((nowUs - timer.sinceUs) / 1000)} ms after its last renewal, although the leader of term ${term} has completed ${roundsMax} rounds since it was due`,
      });
    }
    for (const id of gone) this.#timers.delete(id);
  }
}
