import { sameUrl } from '@quorate/text';
import {
  type Configuration,
  isJoint,
  type LoggedConfiguration,
  type LogIndex,
  type MemberId,
  type MonotonicMs,
  type RaftStatus,
  type Term,
} from '@quorate/raft';
import { ReplicaError } from '../replica-error.ts';
import type { Call, CancelSignal } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import type { MembershipChange, MembershipOutcome } from '../peers/membership-change.ts';
import {
  type ChangePlan,
  type ClusterView,
  changesVoters,
  duePromotion,
  planChange,
  planDemotion,
} from './membership-rules.ts';
import { type AskMember, RollCall } from './roll-call.ts';
import { chooseSuccessor } from './successor.ts';

/** What this member knows about the cluster during one iteration of the driver's loop. */
export type MembershipView = Omit<ClusterView, 'configuration'> & {
  readonly status: RaftStatus;
  /** The configurations that may be in force. See `RaftCore.configurations`. */
  readonly configurations: readonly LoggedConfiguration[];
  /** The term of an entry in this member's log. Null if the log does not have the entry. */
  readonly termAt: (index: LogIndex) => Term | null;
  readonly ask: AskMember;
};

/** The stage of a requested change. */
type Stage =
  /** The change has not been proposed yet. */
  | { readonly kind: 'waiting' }
  /** The change removes this leader, so this leader transfers leadership. The next leader makes the change. */
  | { readonly kind: 'handing-over' }
  /** The leader of `term` has appended the change to its log at `index`. */
  | {
      readonly kind: 'proposed';
      readonly index: LogIndex;
      readonly term: Term;
      readonly plan: ChangePlan;
      /**
       * The members that lose their votes in this step and will be removed in the next one. Empty if this is the last
       * step.
       */
      readonly leaving: readonly MemberId[];
      /**
       * Whether the entry at `index` is known to be committed. This is remembered, because compaction may later remove
       * the entry from the log.
       */
      isCommitted: boolean;
    }
  /** The `leaving` members have been demoted to learners, and get time to finish their running requests. */
  | {
      readonly kind: 'draining';
      readonly index: LogIndex;
      readonly leaving: readonly MemberId[];
      ticksLeft: number;
    };

/**
 * A voter that is being removed is first demoted to a learner. Once the demotion is committed, the leader waits at
 * most this many ticks before it removes the member.
 */
const lagTicksMax = 10;
/**
 * Once every demoted member has received its demotion or is inactive, the leader cuts the rest of its wait to at most
 * this many ticks. The demoted members can finish their running requests in that time.
 */
const drainTicks = 2;

/** The part of the driver that is used here. */
export type StepDriver = Pick<Driver, 'step' | 'isDelayed' | 'wake'>;

type Running = {
  readonly changes: readonly MembershipChange[];
  readonly deadlineMs: MonotonicMs;
  readonly signal: CancelSignal | undefined;
  readonly resolve: (outcome: MembershipOutcome) => void;
  readonly reject: (error: ReplicaError) => void;
  stage: Stage;
  /** Whether the caller timed out or cancelled in the middle of a removal. The removal continues. */
  isAbandoned: boolean;
};

/**
 * Changes the cluster's membership while this member is the leader. Runs one requested change at a time, and promotes
 * learners that have caught up. The Raft core may refuse to propose a change or a promotion (Raft, section 6).
 */
export class MembershipChanges {
  readonly #proposalId: number;
  readonly #tickMs: number;
  #running: Running | null = null;
  #tickedMs: MonotonicMs = 0;
  #promotionDue = false;
  #rollCall: RollCall | null = null;

  /** `proposalId` identifies this member's configuration proposals. */
  constructor(proposalId: number, tickMs: number) {
    this.#proposalId = proposalId;
    this.#tickMs = tickMs;
  }

  /**
   * Makes all of the changes, or none. Throws `change-running` if another request is running. A rejection with
   * `not-leader` means that the changes have not taken effect and never will, so they can be requested again.
   *
   * An earlier removal may still be in progress although its caller has given up (see `#abandon`). Such a removal is
   * demoting some voters, or has demoted them. If the new request removes all of those members, it continues the
   * earlier removal. Any other request cancels the earlier removal.
   */
  begin(changes: readonly MembershipChange[], call: Call): Promise<MembershipOutcome> {
    if (this.#running?.isAbandoned === false) {
      throw new ReplicaError(
        'change-running',
        'another change of membership is running: try again when it has ended',
      );
    }
    const { promise, resolve, reject } = Promise.withResolvers<MembershipOutcome>();
    const { deadlineMs, signal } = call;
    const stage = firstStage(changes, this.#running);
    this.#running = { changes, deadlineMs, signal, resolve, reject, stage, isAbandoned: false };
    this.#rollCall = null; // Members must answer a new ping, sent after this request.
    return promise;
  }

  /** Whether `turn()` should be called: a requested change is in progress, or a learner may be due for promotion. */
  get hasWork(): boolean {
    return this.#running !== null || this.#promotionDue;
  }

  /** Fails a change whose deadline has passed, and notes whether there are learners that wait for promotion. */
  tick(nowMs: MonotonicMs, configuration: Configuration): void {
    this.#tickedMs = nowMs;
    this.#promotionDue = configuration.addresses.some(({ becomesVoter }) => becomesVoter === true);
    this.#rollCall?.tick();
    const running = this.#running;
    if (running === null) {
      return;
    }
    if (running.stage.kind === 'draining') {
      running.stage.ticksLeft -= 1;
    }
    if (running.deadlineMs <= nowMs) {
      this.#abandon(
        running,
        lost(running, 'timed-out', 'the change of membership could not be made in time'),
      );
    } else if (running.signal?.aborted === true) {
      this.#abandon(running, new ReplicaError('cancelled', 'the caller gave up'));
    }
  }

  /** Continues the running change as far as the state of the cluster allows. */
  turn(view: MembershipView, driver: StepDriver): void {
    this.#promotionDue = false;
    if (this.#running?.stage.kind === 'proposed') {
      this.#conclude(this.#running, this.#running.stage, view, driver);
      return;
    }
    const { role, transferringTo } = view.status;
    if (role !== 'leader') {
      this.#reject(new ReplicaError('not-leader', 'only the leader changes the membership'));
      return;
    }
    const [settled, ...unsettled] = view.configurations;
    if (settled === undefined || unsettled.length > 0 || isJoint(settled.configuration)) {
      return; // An earlier change must end first.
    }
    if (transferringTo !== null) {
      return;
    }
    const cluster = { ...view, configuration: settled.configuration };
    if (this.#running?.stage.kind === 'draining' && !isDrained(this.#running.stage, view)) {
      return;
    }
    if (this.#running === null) {
      this.#promote(cluster, driver);
    } else {
      this.#start(this.#running, cluster, driver);
    }
  }

  /** Fails the running change, because the member stops. */
  stop(): void {
    if (this.#running !== null) {
      this.#reject(lost(this.#running, 'stopped', 'the member is stopping'));
    }
  }

  #promote(recent: MembershipView & ClusterView, driver: StepDriver): void {
    const due = duePromotion(recent);
    const cluster = due === null ? null : this.#confirm(due, recent, driver);
    const promotion = cluster === null ? null : duePromotion(cluster);
    if (promotion !== null) this.#propose(promotion, driver);
  }

  /**
   * Pings the voters before `plan` is proposed, to find out which of them are alive right now. The view `recent` is not
   * enough for that: it counts a member as active if the member has sent a message within an election timeout. Returns:
   *
   * - `recent` itself, without any ping, if the plan does not change the voters. Such a plan cannot lose the quorum.
   * - Null while the pings (`RollCall`) are still running.
   * - Otherwise a copy of `recent` in which the only active members are this leader and the voters that have just
   *   answered their pings.
   */
  #confirm(plan: ChangePlan, recent: MembershipView & ClusterView, driver: StepDriver): ClusterView | null {
    const { voters } = plan.configuration;
    if (!changesVoters(recent.configuration, voters)) return recent;
    const self = recent.status.id;
    const others = voters.filter((id) => id !== self && recent.isActive(id));
    if (others.length > 0 && this.#rollCall?.covers(others) !== true) {
      this.#rollCall = RollCall.start(others, recent.ask, () => {
        this.#promotionDue = true;
        driver.wake();
      });
    }
    const answered = others.length === 0 ? [] : (this.#rollCall?.answered ?? null);
    if (answered === null) return null;
    return { ...recent, isActive: (id) => id === self || (others.includes(id) && answered.includes(id)) };
  }

  /**
   * Plans the requested changes. If `planChange` throws a ReplicaError, rejects the request with it and returns null.
   */
  #plan({ changes }: Running, cluster: ClusterView): ChangePlan | null {
    try {
      return planChange(changes, cluster);
    } catch (error) {
      if (!(error instanceof ReplicaError)) throw error;
      this.#reject(error);
      return null;
    }
  }

  #start(running: Running, view: MembershipView & ClusterView, driver: StepDriver): void {
    const draft = this.#plan(running, view);
    const cluster = draft === null ? null : this.#confirm(draft, view, driver);
    if (cluster === null) return;
    const plan = cluster === view ? draft : this.#plan(running, cluster);
    if (plan === null) return;
    const { id } = view.status;
    if (!plan.configuration.voters.includes(id)) {
      const successor = chooseSuccessor(view.status, plan.configuration.voters, cluster.isActive);
      if (successor === null) {
        const explanation = 'the leader is to be removed, and no other voter is running that could take over';
        this.#reject(new ReplicaError('unhealthy-cluster', explanation));
        return;
      }
      running.stage = { kind: 'handing-over' };
      driver.step({ type: 'transfer-leadership', to: successor });
      return;
    }
    const leaving = cluster.configuration.voters.filter(
      (voter) =>
        !plan.configuration.voters.includes(voter) &&
        view.isActive(voter) &&
        !isSucceeded(voter, cluster, plan),
    );
    const demotion = leaving.length === 0 ? null : planDemotion(leaving, cluster);
    const next = demotion ?? plan;
    const index = this.#propose(next, driver);
    if (index !== null) {
      const { term } = view.status;
      running.stage = {
        kind: 'proposed',
        index,
        term,
        plan: next,
        leaving: demotion === null ? [] : leaving,
        isCommitted: false,
      };
    }
  }

  /** Returns the log index of the proposed configuration. Null if it cannot be proposed now. */
  #propose({ configuration }: ChangePlan, driver: StepDriver): LogIndex | null {
    const input = { type: 'propose-configuration', id: this.#proposalId, configuration } as const;
    if (driver.isDelayed(input)) return null;
    const { events } = driver.step(input);
    // If the core refuses the proposal, it emits no `configuration-changed` event.
    return events.find((event) => event.type === 'configuration-changed')?.index ?? null;
  }

  /**
   * Advances a change that has been proposed. Rejects the request if `whyNotCommitted` finds that the change's log
   * entry is lost. Otherwise does nothing until the entry is committed and any joint phase is over. After that:
   *
   * - If the entry was the first step of a removal, which demotes the voters to be removed, the stage `draining`
   *   begins.
   * - Otherwise the change is complete, and the request resolves.
   */
  #conclude(
    running: Running,
    stage: Stage & { readonly kind: 'proposed' },
    view: MembershipView,
    driver: StepDriver,
  ): void {
    const { index, plan, leaving } = stage;
    if (!stage.isCommitted) {
      const error = whyNotCommitted(stage, view);
      if (error !== null) this.#reject(error);
      if (error !== null || view.status.commit < index) return;
      stage.isCommitted = true;
    }
    const [settled, ...unsettled] = view.configurations;
    if (settled !== undefined && unsettled.length === 0 && !isJoint(settled.configuration)) {
      if (leaving.length > 0) {
        // End the wait for the demoted members at least one tick before the request's deadline. That tick leaves time
        // to commit their removal, so even a caller with a short timeout can learn the outcome.
        const spareTicks = Math.floor((running.deadlineMs - this.#tickedMs) / this.#tickMs) - 1;
        running.stage = { kind: 'draining', index, leaving, ticksLeft: Math.min(lagTicksMax, spareTicks) };
        if (spareTicks <= 0) driver.wake();
        return;
      }
      this.#running = null;
      running.resolve({ added: plan.added, configuration: settled.configuration });
    }
  }

  /**
   * Rejects the request, because its caller has timed out or cancelled.
   *
   * Removing a voter takes two commits: first its demotion to a learner, then the removal itself. If the demotion is
   * already proposed, the removal continues without the caller. If it were dropped halfway, a caller whose timeout is
   * too short for both commits could never remove a voter.
   */
  #abandon(running: Running, error: ReplicaError): void {
    running.reject(error);
    running.isAbandoned = true;
    if (leavingIn(running.stage).length === 0) this.#running = null;
  }

  #reject(error: ReplicaError): void {
    this.#running?.reject(error);
    this.#running = null;
  }
}

/** The members that lose their votes in this stage, and have yet to be removed. */
function leavingIn(stage: Stage): readonly MemberId[] {
  return stage.kind === 'proposed' || stage.kind === 'draining' ? stage.leaving : [];
}

/**
 * The stage in which a request begins. `abandoned` is an earlier removal that still runs although its caller has given
 * up, or null. If the new request removes every member that `abandoned` demotes, it takes over the stage of
 * `abandoned`. Otherwise it begins at `waiting`.
 */
function firstStage(changes: readonly MembershipChange[], abandoned: Running | null): Stage {
  const leaving = abandoned === null ? [] : leavingIn(abandoned.stage);
  const isRemoved = (id: MemberId): boolean =>
    changes.some((change) => change.kind === 'remove' && change.id === id);
  return abandoned !== null && leaving.length > 0 && leaving.every(isRemoved)
    ? abandoned.stage
    : { kind: 'waiting' };
}

/**
 * Whether `member` is being replaced, which means that the plan gives one of the member's peer URLs to another member.
 * A member that is being replaced has no requests in flight, so the leader can remove it without the stage `draining`.
 */
function isSucceeded(member: MemberId, before: ClusterView, { configuration }: ChangePlan): boolean {
  const urls = before.configuration.addresses.find(({ id }) => id === member)?.peerUrls ?? [];
  return configuration.addresses.some(
    ({ id, peerUrls }) => id !== member && peerUrls.some((url) => urls.some((each) => sameUrl(each, url))),
  );
}

/**
 * Checks whether the log entry of a proposed change is lost. Returns null if this member's log still has the entry, or
 * if another leader may still commit it. Otherwise the entry has been overwritten or removed from the log, and the
 * result is the error with which to reject the request.
 */
function whyNotCommitted(
  { index, term }: Stage & { readonly kind: 'proposed' },
  { status, termAt }: MembershipView,
): ReplicaError | null {
  const found = termAt(index);
  if (found === term) {
    return null;
  }
  // The entry is gone from this log, but another member may still have it, become the leader and commit it. That stays
  // possible until an entry of a later term is committed (Raft, figure 8).
  if (status.commit < index && (termAt(status.commit) ?? term) <= term) {
    return null;
  }
  if (found === null && status.commit >= index) {
    const message = 'the change was proposed, and a snapshot of another leader may contain it';
    return new ReplicaError('unknown-outcome', message);
  }
  return new ReplicaError('not-leader', 'another leader took over before the change was committed');
}

/**
 * Whether the wait for the demoted members is over. As a side effect, cuts the rest of the wait to at most
 * `drainTicks` once each of those members has received its demotion or is inactive.
 */
function isDrained(stage: Stage & { readonly kind: 'draining' }, view: MembershipView): boolean {
  const { index, leaving } = stage;
  const know = leaving.every((id) => {
    const peer = view.status.peers.find((candidate) => candidate.id === id);
    return peer === undefined || peer.match >= index || !view.isActive(id);
  });
  if (know) {
    stage.ticksLeft = Math.min(stage.ticksLeft, drainTicks);
  }
  return stage.ticksLeft <= 0;
}

/**
 * The error for a request that ends before its change is complete. It has the given `code` if nothing has been
 * proposed yet, and `unknown-outcome` otherwise.
 */
function lost(running: Running, code: 'timed-out' | 'stopped', message: string): ReplicaError {
  // In the stage `draining` the demotion is committed, but the outcome of the request is still unknown. This leader
  // would go on to remove the demoted members, but a new leader would promote them to voters again.
  return running.stage.kind === 'proposed' || running.stage.kind === 'draining'
    ? new ReplicaError('unknown-outcome', 'the change was proposed, but not seen to commit in time')
    : new ReplicaError(code, message);
}
