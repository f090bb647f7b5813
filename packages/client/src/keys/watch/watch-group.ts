import { grpcStatus } from '@quorate/grpc/client';
import { watchService } from '@quorate/protocol/internal';
import { refusalsMax } from '../../calls/authenticator.ts';
import { type CallFailure, isStreamLimit } from '../../transport/call-failure.ts';
import type { Caller } from '../../calls/caller.ts';
import type { Route } from '../../endpoints/endpoint-set.ts';
import { loginsMax } from '../../sessions/login.ts';
import { type OpenedStream, openStream, streamFailed } from '../../calls/streams.ts';
import { QuorateError, type QuorateErrorCode } from '../../quorate-error.ts';
import type { TransportFailure } from '../../transport/transport-failure.ts';
import { StreamMonitor } from './stream-monitor.ts';
import { WatchStream, type WatchStreamOwner } from './watch-stream.ts';
import type { Watcher, WatcherGroup, WatcherOwner } from './watcher.ts';
import { inBackground } from '../../diagnostics/call-context.ts';

/** After these errors, waiting does not help a watch that was never served. */
const lastingProblems: ReadonlySet<QuorateErrorCode> = new Set<QuorateErrorCode>([
  'tls-mismatch',
  'unknown-authority',
  'wrong-server-name',
  'certificate-expired',
  'certificate-required',
  'too-many-watches',
]);

/** How a stream ended, and whether its member has served a watcher. */
type StreamEnd = CallFailure & { readonly wasServed: boolean };

/**
 * Watchers that share a stream. When the stream fails, the group opens another one, so an outage costs one series of
 * retries for all of them. The group ends for good when its last watcher has left.
 */
export class WatchGroup implements WatcherGroup, WatchStreamOwner {
  readonly #caller: Caller;
  readonly #owner: WatcherOwner;
  readonly #watchers = new Set<Watcher>();
  /** The watchers that somebody waits for. Without any, the group does not keep the process alive. */
  readonly #attended = new Set<Watcher>();
  readonly #ended = new AbortController();
  readonly #monitor: StreamMonitor;
  #stream: WatchStream | null = null;
  /** Starts the monitor for the current stream. Null if that needs none. */
  #startMonitor: (() => void) | null = null;
  /** The streams of this round whose tokens were refused. */
  #refusals = 0;
  /** The rounds since a member served the group in which one of another cluster or timeline has refused it. */
  #foreignRounds = 0;

  private constructor(caller: Caller, owner: WatcherOwner) {
    this.#caller = caller;
    this.#owner = owner;
    this.#monitor = new StreamMonitor(caller.settings.clock, caller.sender.endpoints);
  }

  static start(caller: Caller, owner: WatcherOwner, first: Watcher): WatchGroup {
    const group = new WatchGroup(caller, owner);
    group.add(first);
    const fail = (cause: unknown): void => {
      const message = `the stream of the watch has failed: ${String(cause)}`;
      group.#fail(
        cause instanceof QuorateError ? cause : new QuorateError('server-error', message, { cause }),
      );
    };
    void inBackground('watch', () => group.#run().catch(fail));
    return group;
  }

  get size(): number {
    return this.#watchers.size;
  }

  /** Whether a new watcher is created with the token that the client uses now. */
  get hasCurrentToken(): boolean {
    const { login } = this.#caller.settings;
    return this.#stream === null || (login.isReady && this.#stream.opened.token === login.token);
  }

  add(watcher: Watcher): void {
    watcher.group = this;
    watcher.unservedSinceMs = this.#caller.settings.clock.nowMs();
    this.#watchers.add(watcher);
    this.attendanceChanged(watcher);
    this.#stream?.add(watcher);
  }

  attendanceChanged(watcher: Watcher): void {
    const wasIdle = this.#attended.size === 0;
    if (!watcher.isAttended || watcher.group !== this) {
      this.#attended.delete(watcher);
    } else if (!this.#attended.has(watcher)) {
      this.#attended.add(watcher);
      // Its timeout begins now.
      if (watcher.unservedSinceMs !== null) watcher.unservedSinceMs = this.#caller.settings.clock.nowMs();
    }
    if (wasIdle !== (this.#attended.size === 0)) this.#applyAttendance();
  }

  /** The stream and the timer of the monitor would each keep the process alive. */
  #applyAttendance(): void {
    const isIdle = this.#attended.size === 0;
    this.#stream?.setIdle(isIdle);
    this.#monitor.stop();
    if (!isIdle && this.#stream !== null) this.#startMonitor?.();
  }

  remove(watcher: Watcher): void {
    watcher.group = null;
    this.#watchers.delete(watcher);
    if (this.#watchers.size === 0) {
      this.#ended.abort();
      this.reopen();
    }
    this.#stream?.remove(watcher);
    this.attendanceChanged(watcher);
  }

  /** Ends the stream. The watchers continue on a new one. */
  reopen(): void {
    this.#stream?.cancel();
    this.#stream = null;
  }

  requestProgress(watcher: Watcher): void {
    // A member reports no progress for a stream with a watcher that starts in the future.
    for (const later of this.#stream?.startingAfter(watcher) ?? []) this.#move(later);
    this.#stream?.requestProgress(watcher);
  }

  refusedUser(watcher: Watcher, reason: string, opened: OpenedStream): void {
    // Before version 3.5, etcd says "permission denied" also if the token has ended: try another one first.
    const isUncertain = opened.token !== null && watcher.logins === 0;
    const details = isUncertain ? 'etcdserver: invalid auth token' : reason;
    const stated = { isStated: true, statedOutcome: null, neverSent: false };
    const failure = { grpcCode: grpcStatus.permissionDenied, details, ...stated };
    const { advice, error } = streamFailed(this.#caller.sender, opened, failure);
    // The client may have had a newer token already, which is not known to be good either.
    if (!this.#caller.settings.login.isReady || this.hasCurrentToken) watcher.logins += 1;
    watcher.needsNewToken = true;
    if (advice === 'log-in' && watcher.logins <= loginsMax) this.#move(watcher);
    else watcher.fail(error);
  }

  #move(watcher: Watcher): void {
    this.remove(watcher);
    this.#owner.assign(watcher, this);
  }

  async #run(): Promise<void> {
    const { signal } = this.#ended;
    const tried = new Set<Route>();
    let pauses = 0;
    let rounds = 0;
    let again: Route | null = null;
    /** Whether an endpoint that was tried since the last pause failed for a reason that may pass. */
    let mayRecover = false;
    let foreign: QuorateError | null = null;
    while (!signal.aborted && !this.#caller.isClosed) {
      const route: Route = again ?? this.#caller.sender.pick('any', tried);
      tried.add(route);
      const { advice, error, wasServed } = await this.#runStream(route);
      if (signal.aborted || this.#caller.isClosed) break;
      if (wasServed) {
        pauses = 0;
        rounds = 0;
        tried.clear();
        foreign = null;
        this.#foreignRounds = 0;
      }
      if (error.code === 'wrong-cluster') foreign = error;
      if (advice === 'log-in') this.#refusals += 1;
      // With a wrong clock, members refuse each other's tokens, and other calls replace ours. So every member gets a round.
      if (this.#refusals > refusalsMax(route)) {
        this.#refusals = 0;
        rounds += 1;
      }
      if (advice === 'give-up' || rounds >= this.#caller.sender.endpoints.routes.length) throw error;
      again = advice === 'log-in' && this.#refusals > (rounds === 0 ? 1 : 0) ? route : null;
      if (again !== null) this.#caller.sender.health.reportRefusedToken(again);
      this.#checkPatience(error);
      if (advice === 'log-in') continue;
      mayRecover ||= !lastingProblems.has(error.code);
      if (advice === 'next-endpoint' && tried.size < this.#caller.sender.endpoints.routes.length) continue;
      // Settings that have never worked are wrong. Later, somebody may be renewing the certificates.
      if (!mayRecover) this.#fail(error, (watcher) => !watcher.wasServed);
      if (foreign !== null) this.#warnOfForeign(foreign);
      foreign = null;
      mayRecover = false;
      tried.clear();
      pauses += 1;
      await this.#caller.sender.pauses.before(pauses, signal);
    }
    if (!signal.aborted) throw new QuorateError('client-closed', 'the client was closed during the watch');
  }

  /**
   * A watch goes on waiting for its own cluster, whose data may come back. Without a limit it gets no error that says why. The first
   * round proves nothing, because a restored cluster refuses the client once before the client follows it.
   */
  #warnOfForeign(error: QuorateError): void {
    if (![...this.#attended].some(({ patienceMs }) => patienceMs === Infinity)) return;
    this.#foreignRounds += 1;
    if (this.#foreignRounds !== 2) return;
    process.emitWarning(
      `a watch waits for its own cluster, because ${error.message}. If the cluster was replaced on purpose, restart this program`,
      { type: 'QuorateWarning', code: 'QUORATE_WRONG_CLUSTER' },
    );
  }

  /** A watcher that nobody waits for is tried as long as a call, and again when its loop begins. */
  #checkPatience(error: QuorateError): void {
    const { clock, timeoutMs } = this.#caller.settings;
    const nowMs = clock.nowMs();
    for (const watcher of this.#watchers) {
      const unservedMs = nowMs - (watcher.unservedSinceMs ??= nowMs);
      if (watcher.isAttended) {
        if (unservedMs >= watcher.patienceMs) watcher.fail(error);
      } else if (unservedMs >= timeoutMs) {
        watcher.setAside();
      }
    }
  }

  /** Watches at one endpoint until the stream ends. */
  async #runStream(route: Route): Promise<StreamEnd> {
    const { signal } = this.#ended;
    const { sender } = this.#caller;
    const opened = await openStream(sender, route, watchService.methods.watch.path, signal);
    if (opened.stream === null) return { ...opened.failure, wasServed: false };
    const stream = new WatchStream(this.#caller, opened, this);
    this.#stream = stream;
    const leave = (): void => this.reopen();
    opened.route.addStream(leave);
    const { spreadsCalls = false, isReplaceable = false } = opened.route.connection;
    const mayBeBalanced = spreadsCalls || (isReplaceable && sender.settings.endpoints.length === 1);
    const onSilence = (): void => {
      sender.health.reportNoAnswer(opened.route);
      // Otherwise only a new connection can reach another member.
      if (spreadsCalls || sender.endpoints.routes.length > 1) leave();
    };
    this.#startMonitor =
      sender.settings.hedging && mayBeBalanced ? () => this.#monitor.start(stream, onSilence) : null;
    this.#applyAttendance();
    try {
      for (const watcher of this.#watchers) stream.add(watcher);
      const failure = signal.aborted ? null : await stream.run();
      if (stream.wasServed) this.#refusals = 0;
      return { ...this.#judge(opened, failure, stream), wasServed: stream.wasServed };
    } finally {
      this.#monitor.stop();
      opened.route.removeStream(leave);
      this.reopen();
    }
  }

  #judge(opened: OpenedStream, failure: TransportFailure | null, stream: WatchStream): CallFailure {
    const endpoint = opened.route.endpoint.address;
    const advice = 'next-endpoint';
    if (failure === null)
      return { advice, error: new QuorateError('unavailable', `${endpoint} ended the watch`, { endpoint }) };
    if (isStreamLimit(failure.details))
      return { advice, error: new QuorateError('too-many-watches', failure.details, { endpoint }) };
    const { error, ...judged } = streamFailed(this.#caller.sender, opened, failure, this.#refusals);
    // One request that is too large ends the whole stream. The other watchers go on.
    const culprit = error.code === 'request-too-large' ? stream.largestUnanswered() : null;
    culprit?.fail(error);
    // A member cancels its streams when it shuts down.
    const mayContinue = culprit !== null || failure.grpcCode === grpcStatus.cancelled;
    return { error, advice: mayContinue ? advice : judged.advice };
  }

  #fail(error: QuorateError, isAffected: (watcher: Watcher) => boolean = () => true): void {
    for (const watcher of this.#watchers) if (isAffected(watcher)) watcher.fail(error);
  }
}
