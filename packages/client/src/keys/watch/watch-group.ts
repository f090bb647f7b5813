import { grpcStatus } from '@quorate/grpc/client';
import { watchService } from '@quorate/protocol';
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

/** Errors that retrying is not expected to fix. They fail a watch that no member has served yet. */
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
  /** The watchers that the program is waiting for. Without any, the group does not keep the process alive. */
  readonly #attended = new Set<Watcher>();
  readonly #ended = new AbortController();
  readonly #monitor: StreamMonitor;
  #stream: WatchStream | null = null;
  /** Starts the monitor for the current stream. Null if that stream needs no monitor. */
  #startMonitor: (() => void) | null = null;
  /** How many streams had their token refused in this round. */
  #refusals = 0;
  /** How many rounds were refused with `wrong-cluster` since a member last served the group. */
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

  /** Whether a watcher that is added now would be created with the client's current token. */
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
      // `patienceMs` counts from when the program begins to wait for the watcher.
      if (watcher.unservedSinceMs !== null) watcher.unservedSinceMs = this.#caller.settings.clock.nowMs();
    }
    if (wasIdle !== (this.#attended.size === 0)) this.#applyAttendance();
  }

  /**
   * Unreferences the stream and stops the monitor while no watcher is attended. Either would keep the process alive.
   */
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
    // Move watchers that start in the future to another stream: a member reports no progress for a stream with one.
    for (const later of this.#stream?.startingAfter(watcher) ?? []) this.#move(later);
    this.#stream?.requestProgress(watcher);
  }

  refusedUser(watcher: Watcher, reason: string, opened: OpenedStream): void {
    // Before version 3.5, etcd also answers an expired token with "permission denied". So try a new token first.
    const isUncertain = opened.token !== null && watcher.logins === 0;
    const details = isUncertain ? 'etcdserver: invalid auth token' : reason;
    const stated = { isStated: true, statedOutcome: null, neverSent: false };
    const failure = { grpcCode: grpcStatus.permissionDenied, details, ...stated };
    const { advice, error } = streamFailed(this.#caller.sender, opened, failure);
    // Count a login, unless the client already had a newer token than this stream. That token is still untried.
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
    /** Whether an endpoint that was tried since the last pause failed for a reason that may be transient. */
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
      // If a clock is wrong, members refuse each other's tokens, and the client's other calls replace this stream's
      // token. So each member gets its own round of attempts.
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
      // Fail only watchers that were never served: their settings are wrong. For a watcher that was served, the cause
      // may be a certificate renewal in progress.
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
   * Warns that a watch is refused by another cluster. The watch keeps waiting for its own cluster, whose data may come
   * back. Without `patienceMs`, no error would ever say why. The warning waits for the second round, because a restored
   * cluster refuses the client once before the client switches to it.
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

  /**
   * Fails the attended watchers that have been unserved for their `patienceMs`. An unattended watcher is suspended
   * after the client's `timeoutMs`, and retried when its loop begins.
   */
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
      // Leave only if a new stream can reach another member. Otherwise that takes a new connection.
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
    // An oversized request ends the whole stream. Fail only the watcher with the largest request, and keep the rest.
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
