import { isVoter } from '@quorate/raft';
import type { Clock, Replica, Timer } from '@quorate/replica';
import { ApiError } from '../errors/api-error.ts';
import type { Rules } from '../rules.ts';
import { type CallContext, type IncomingCall, requiresLeader } from '../calls/call-context.ts';
import { replicaFailure } from '../errors/error-table.ts';
import { FairPool } from '../calls/fair-pool.ts';
import type { StreamContext } from '../calls/stream-context.ts';

export type ReadyGateOptions = {
  readonly member: Pick<Replica, 'status' | 'isIsolated'> & {
    readonly clusterVersion: Pick<Replica['clusterVersion'], 'obstacle'>;
  };
  readonly clock: Clock;
  /** The maximum number of waiting calls, streams and connections, for all clients together. */
  readonly waitingMax: number;
};

type Waiter = Pick<IncomingCall, 'signal' | 'connection'>;
type Caller = Pick<IncomingCall, 'metadata'>;

/** Ends a wait: with an error, or successfully if `failure` is null. */
type EndWait = (failure: ApiError | null) => void;

/**
 * The wait of a stream that requires a leader. It is far shorter than the shortest lease, whose keep-alives must reach
 * another member in time. Without any wait, clients would spin.
 */
const leaderStreamWaitMs = 100;

/** The longest wait of a stream that does not require a leader. */
const waitMaxMs = 60_000;

/** Long enough for a client to connect to another member, and below the one-second timeout of a Kubernetes probe. */
const connectionWaitMs = 500;

/** How often the gate checks whether the member needs an operator, while something waits. */
const operatorCheckMs = 250;

/**
 * A new watch waits up to this many times `leaderStreamWaitMs` for an election to end. A leadership transfer takes far
 * less.
 */
const electionWaitsMax = 10;

/**
 * Holds back calls and streams until the member is ready for the first time.
 *
 * etcd serves nobody before it is ready, so its clients treat errors as final that here only mean "not yet": they
 * cancel a watch after "no leader", and do not retry what a learner refuses. Quorate's client is not held back. It
 * retries both errors, and the immediate response lets it try another member.
 *
 * Once the member is ready, only a new watch that requires a leader waits, and only during an election. In a rolling
 * restart, watchers return to one member just when the next member transfers its leadership.
 */
export class ReadyGate {
  readonly #member: ReadyGateOptions['member'];
  readonly #clock: Clock;
  readonly #shares: FairPool;
  readonly #waiting = new Set<EndWait>();
  #checkTimer: Timer | null = null;
  #isOpen = false;

  constructor({ member, clock, waitingMax }: ReadyGateOptions) {
    this.#member = member;
    this.#clock = clock;
    this.#shares = new FairPool({ size: waitingMax, connectionParts: 16 });
  }

  /** The gate is open at a member that cannot get ready without an operator, whose calls must pass. */
  get isClosed(): boolean {
    return !this.#isOpen && !this.#needsOperator;
  }

  /** Whether an alarm isolates the member, or other members prevent the raise of the cluster version that it needs. */
  get #needsOperator(): boolean {
    return this.#member.isIsolated || this.#member.clusterVersion.obstacle !== null;
  }

  /** Whether a call or a stream must wait now. */
  holds({ starting }: Rules, caller: Caller): boolean {
    if (!this.isClosed) {
      const needsLeader = starting === 'waits-also-in-elections' && requiresLeader(caller);
      return needsLeader && !isOwnClient(caller) && this.#member.status().leader === null;
    }
    if (starting === 'serves' || isOwnClient(caller)) return false;
    if (starting !== 'serves-without-leader' || requiresLeader(caller)) return true;
    // A voter without a leader still answers etcd's diagnostic tools, and says in its status that it has no leader.
    const { leader, configuration, memberId } = this.#member.status();
    return leader !== null || !isVoter(configuration, memberId);
  }

  /**
   * Waits for the gate to open, until the client's deadline, or for the default timeout if the client set none. The
   * call's timeout then restarts. Rejects with an ApiError, in which case the call has had no effect.
   */
  async passCall(context: CallContext): Promise<void> {
    const untilMs = Number.isFinite(context.clientDeadlineMs) ? context.clientDeadlineMs : context.deadlineMs;
    context.stages?.enter('admission');
    await this.#wait(context, untilMs - this.#clock.monotonicMs(), () =>
      this.#member.status().leader === null ? replicaFailure('no-leader') : notReady(),
    );
    context.resume(this.#clock.monotonicMs());
    context.stages?.enter('queue');
  }

  /**
   * Waits for the gate to open, for a minute at most. A client that requires a leader would rather try another member,
   * and waits only `leaderStreamWaitMs`. Rejects with an ApiError after which clients reopen the stream. At a member
   * that is ready, it waits a second at most for a leader, and then lets the stream pass.
   */
  async passStream(context: StreamContext): Promise<void> {
    if (this.isClosed) {
      await this.#wait(context, requiresLeader(context) ? leaderStreamWaitMs : waitMaxMs, notReady);
      return;
    }
    for (let waits = 0; waits < electionWaitsMax && this.#member.status().leader === null; waits += 1) {
      await this.#wait(context, leaderStreamWaitMs, () => null);
    }
  }

  /**
   * Waits for `connectionWaitMs` at most. Rejects with an ApiError if the connection cannot wait, or the member stops.
   */
  async passConnection(waiter: Waiter): Promise<void> {
    await this.#wait(waiter, connectionWaitMs, () => null);
  }

  /** Lets everything pass from now on, in the order of arrival. */
  open(): void {
    this.#isOpen = true;
    this.#endAll(null);
  }

  /** Refuses everything that waits. Later calls pass, and the pools of a stopping member refuse them. */
  stop(): void {
    this.#isOpen = true;
    this.#endAll(replicaFailure('stopped'));
  }

  #endAll(failure: ApiError | null): void {
    this.#checkTimer?.cancel();
    this.#checkTimer = null;
    for (const end of this.#waiting) end(failure);
  }

  #checkLater(): void {
    this.#checkTimer ??= this.#clock.setTimer(operatorCheckMs, () => {
      this.#checkTimer = null;
      if (this.#needsOperator) this.#endAll(null);
      else if (this.#waiting.size > 0) this.#checkLater();
    });
  }

  async #wait({ signal, connection }: Waiter, waitMs: number, late: () => ApiError | null): Promise<void> {
    if (signal.aborted) throw replicaFailure('cancelled');
    if (!this.#shares.take(connection)) throw notReady();
    const { promise, resolve: end } = Promise.withResolvers<ApiError | null>();
    const cancel = (): void => end(replicaFailure('cancelled'));
    const timer = this.#clock.setTimer(Math.min(Math.max(0, waitMs), timerMaxMs), () => end(late()));
    signal.addEventListener('abort', cancel, { once: true });
    this.#waiting.add(end);
    this.#checkLater();
    const failure = await promise;
    this.#waiting.delete(end);
    signal.removeEventListener('abort', cancel);
    timer.cancel();
    this.#shares.giveBack(connection);
    if (failure !== null) throw failure;
  }
}

/** The longest delay of a timer. Node.js fires a timer with a longer delay at once. */
const timerMaxMs = 2 ** 31 - 1;

function isOwnClient(caller: Caller): boolean {
  return caller.metadata('user-agent') === 'quorate-client';
}

function notReady(): ApiError {
  const message = 'quorate: the member has not caught up with its cluster yet; retry, or use another member';
  return new ApiError('unavailable', message, 'none');
}
