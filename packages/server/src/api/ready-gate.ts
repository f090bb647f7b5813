import {
  clusterService,
  diagnosticsService,
  healthService,
  maintenanceService,
  reportsService,
} from '@quorate/protocol';
import { isVoter } from '@quorate/raft';
import type { Clock, Replica } from '@quorate/replica';
import { ApiError } from './api-error.ts';
import type { CallContext, IncomingCall } from './call-context.ts';
import { replicaFailure } from './error-table.ts';
import { FairPool } from './fair-pool.ts';
import type { StreamContext } from './stream-context.ts';

export type ReadyGateOptions = {
  readonly member: Pick<Replica, 'status' | 'isIsolated'>;
  readonly clock: Clock;
  /** The most calls and streams that wait, shared by all clients. */
  readonly waitingMax: number;
};

type Caller = Pick<IncomingCall, 'signal' | 'connection' | 'metadata'>;

/** Ends a wait, with an error unless it is null. */
type EndWait = (failure: ApiError | null) => void;

/** Far less than the shortest lease, whose keep-alives must reach another member. Without any wait, clients would spin. */
const leaderStreamWaitMs = 100;

/** The user agent of Quorate's client. */
const ownClient = 'quorate-client';

/** These tell why a member is not ready. */
const diagnoses: ReadonlySet<string> = new Set(
  [healthService, diagnosticsService, reportsService].flatMap(({ methods }) =>
    Object.values(methods).map(({ path }: { readonly path: string }) => path),
  ),
);
/** etcd's tools for diagnosis. A voter that looks for a leader answers them, and says in its status that it has none. */
const inquiries: ReadonlySet<string> = new Set([
  maintenanceService.methods.status.path,
  clusterService.methods.memberList.path,
]);

/**
 * Lets calls and streams wait until the member is ready for the first time.
 *
 * etcd serves nobody before that, so its clients take answers for final that only mean "not yet": they cancel a watch
 * after "no leader", and do not retry what a learner refuses. Quorate's client does not wait here. It retries both, and
 * the immediate answer lets it try another member.
 */
export class ReadyGate {
  readonly #member: ReadyGateOptions['member'];
  readonly #clock: Clock;
  readonly #shares: FairPool;
  readonly #waiting = new Set<EndWait>();
  #isOpen = false;

  constructor({ member, clock, waitingMax }: ReadyGateOptions) {
    this.#member = member;
    this.#clock = clock;
    this.#shares = new FairPool({ size: waitingMax, connectionParts: 16 });
  }

  /** Whether a call or a stream must wait now. */
  holds(path: string, caller: Pick<Caller, 'metadata'>): boolean {
    if (this.#isOpen || diagnoses.has(path) || caller.metadata('user-agent') === ownClient) return false;
    // It cannot get ready before an operator has cleared the alarm.
    if (this.#member.isIsolated) return false;
    if (!inquiries.has(path) || requiresLeader(caller)) return true;
    const { leader, configuration, memberId } = this.#member.status();
    return leader !== null || !isVoter(configuration, memberId);
  }

  /**
   * Waits until the client's deadline, or for the default timeout if it has none. Afterwards the call has its usual time.
   * Rejects with an ApiError, and the call has had no effect then.
   */
  async passCall(context: CallContext): Promise<void> {
    const untilMs = Number.isFinite(context.clientDeadlineMs) ? context.clientDeadlineMs : context.deadlineMs;
    await this.#wait(context, untilMs, () =>
      this.#member.status().leader === null ? replicaFailure('no-leader') : notReady(),
    );
    context.resume(this.#clock.monotonicMs());
  }

  /**
   * Waits for as long as the client does. A client that requires a leader would rather try another member, so its stream
   * is ended after a moment, with an error after which it opens the stream again.
   */
  async passStream(context: StreamContext): Promise<void> {
    const waitMs = requiresLeader(context) ? leaderStreamWaitMs : Infinity;
    await this.#wait(context, this.#clock.monotonicMs() + waitMs, notReady);
  }

  /** Lets everything pass from now on, in the order of arrival. */
  open(): void {
    this.#endAll(null);
  }

  /** Refuses everything that waits. Later calls pass, and the guards of a stopping server refuse them. */
  stop(): void {
    this.#endAll(replicaFailure('stopped'));
  }

  #endAll(failure: ApiError | null): void {
    this.#isOpen = true;
    for (const end of this.#waiting) end(failure);
  }

  async #wait({ signal, connection }: Caller, untilMs: number, late: () => ApiError): Promise<void> {
    if (signal.aborted) throw replicaFailure('cancelled');
    if (!this.#shares.take(connection)) throw notReady();
    const { promise, resolve: end } = Promise.withResolvers<ApiError | null>();
    const cancel = (): void => end(replicaFailure('cancelled'));
    const leftMs = Math.max(0, untilMs - this.#clock.monotonicMs());
    const timer = leftMs > timerMaxMs ? null : this.#clock.setTimer(leftMs, () => end(late()));
    signal.addEventListener('abort', cancel, { once: true });
    this.#waiting.add(end);
    const failure = await promise;
    this.#waiting.delete(end);
    signal.removeEventListener('abort', cancel);
    timer?.cancel();
    this.#shares.giveBack(connection);
    if (failure !== null) throw failure;
  }
}

/** Node.js fires a longer timer at once. */
const timerMaxMs = 2 ** 31 - 1;

function requiresLeader(caller: Pick<Caller, 'metadata'>): boolean {
  return caller.metadata('hasleader') === 'true';
}

function notReady(): ApiError {
  const message = 'quorate: the member has not caught up with its cluster yet; retry, or use another member';
  return new ApiError('unavailable', message, 'none');
}
