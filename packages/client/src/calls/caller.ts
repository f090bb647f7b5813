import { grpcStatus } from '@quorate/grpc/client';
import {
  authService,
  clusterService,
  diagnosticsService,
  kvService,
  maintenanceService,
  type PutRequest,
  sessionsService,
  versionsService,
} from '@quorate/protocol/internal';
import { backoffDelayMs } from '../backoff.ts';
import { type CallFailure, judgeFailure, saysNothingOfEarlierAttempts } from './call-failure.ts';
import { CallLimiter } from './call-limiter.ts';
import { integer, type Settings } from './client-options.ts';
import type { MessageStream, UnaryAnswer, UnaryResult } from '../transport/connection.ts';
import { EndpointSet, type Route } from './endpoint-set.ts';
import { type FastOperation, FastWriter } from './fast-writer.ts';
import { LeaderTracker } from './leader-tracker.ts';
import { loginsMax } from './login.ts';
import { type PutResult, toPutResult } from './put-result.ts';
import { Pauses } from './pauses.ts';
import { PreparedCall, type TimeLimit, type UnaryCall } from './prepared-call.ts';
import { type EndedAttempt, PutBatcher, type PutCaller } from './put-batcher.ts';
import { QuorateError, rejected } from '../quorate-error.ts';
import { moreUseful, noRoutes, Round } from './round.ts';
import { type SessionCaller, SessionOpener } from './session-opener.ts';
import type { TransportFailure } from '../transport/transport-failure.ts';
import { type WritePlace, WriteSessions } from './write-sessions.ts';

/** The options of every call. */
export type CallOptions = {
  /** The time limit of the whole call, in milliseconds. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number;
  /** Cancels the call when aborted. A write that was already sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
};

/** How an attempt at an endpoint has ended, and the token that it had. */
type Attempted = { readonly route: Route; readonly token: string | null } & (
  | { readonly answer: UnaryAnswer; readonly failure: null }
  | { readonly answer: null; readonly failure: CallFailure }
);

/** A stream to an endpoint, with the token of its user, or the reason why it could not be opened. */
export type OpenedStream = { readonly route: Route; readonly token: string | null } & (
  | { readonly stream: MessageStream; readonly failure: null }
  | { readonly stream: null; readonly failure: CallFailure }
);

const { authenticate } = authService.methods;
/**
 * Without a majority nobody can log in, and then people want to know the state of the members. They tell it to whom they
 * know by a certificate, so these calls begin without a login.
 */
const sameForAllUsers: ReadonlySet<string> = new Set([
  clusterService.methods.memberList.path,
  maintenanceService.methods.status.path,
  diagnosticsService.methods.diagnose.path,
  diagnosticsService.methods.release.path,
  versionsService.methods.get.path,
]);
/** How long to wait for the end of a session. Otherwise it ends when it has been idle for long enough. */
const farewellMs = 250;

/**
 * Makes calls: limits their number, chooses endpoints, enforces deadlines, and repeats calls where that is safe.
 *
 * It is always safe to repeat a read, and a write in a session of a Quorate cluster, which recognizes repetitions. Any
 * other write is repeated only if it certainly had no effect: there was no connection to send it on, or the server
 * answered that it did not propose it.
 */
export class Caller implements PutCaller, SessionCaller {
  readonly endpoints: EndpointSet;
  readonly #settings: Settings;
  readonly #limiter: CallLimiter;
  readonly #leader: LeaderTracker;
  readonly #fastWriter: FastWriter;
  readonly #pauses: Pauses;
  readonly #sessions: WriteSessions;
  readonly #puts: PutBatcher;
  readonly #opener: SessionOpener;
  readonly #farewells = new Set<Promise<void>>();
  #closed = false;

  constructor(settings: Settings) {
    this.#settings = settings;
    this.endpoints = new EndpointSet(settings);
    this.#limiter = new CallLimiter(settings.callsMax, settings.queuedCallsMax, settings.clock);
    this.#pauses = new Pauses(settings.clock);
    this.#leader = new LeaderTracker(this.endpoints, settings);
    this.#fastWriter = new FastWriter(this.endpoints, settings);
    this.#sessions = new WriteSessions(settings.random, (session) => this.#endSession(session));
    this.#opener = new SessionOpener({
      caller: this,
      endpoints: this.endpoints,
      pauses: this.#pauses,
      sessions: this.#sessions,
      settings,
    });
    this.#puts = new PutBatcher({
      caller: this,
      endpoints: this.endpoints,
      leader: this.#leader,
      limiter: this.#limiter,
      sessions: this.#sessions,
      settings,
    });
  }

  /** Rejects only with a QuorateError. */
  call<Request extends object, Response extends object>(
    call: UnaryCall<Request, Response>,
    options: CallOptions = {},
  ): Promise<Response> {
    return this.callFor(call, options, itself);
  }

  /**
   * Like `call`, but resolves to what `toResult` makes of the response.
   *
   * Nearly every call ends with its first attempt, and waits for that in no async function. Each of those takes more memory
   * than the call itself, and the garbage collector would copy it for thousands of calls.
   */
  callFor<Request extends object, Response extends object, Result>(
    call: UnaryCall<Request, Response>,
    options: CallOptions,
    toResult: (response: Response) => Result,
  ): Promise<Result> {
    try {
      const prepared = this.#prepare(call, options);
      const wait = this.#limiter.acquire(prepared.deadlineMs, prepared.signal);
      return wait === null
        ? this.#begin(prepared, toResult)
        : wait.then(() => this.#begin(prepared, toResult));
    } catch (error) {
      return rejected(error);
    }
  }

  /** Like `callFor`, but the put may share its first attempt with others. Throws `invalid-argument`. */
  put(request: PutRequest, options: CallOptions): Promise<PutResult> {
    const isBatched = options.signal === undefined && this.#puts.takes(request);
    return isBatched
      ? this.#puts.put(request, this.#limitOf(options))
      : this.callFor(putCall(request), options, toPutResult);
  }

  completePut(
    request: PutRequest,
    limit: TimeLimit,
    place: WritePlace | null,
    first: EndedAttempt | null,
  ): Promise<PutResult> {
    const call = new PreparedCall(putCall(request), limit, undefined, this.#settings.requestMaxBytes);
    call.place = place;
    if (first === null) return this.#begin(call, toPutResult);
    return this.#complete(call, this.#judge(call, first.route, first.token, first.result)).then(toPutResult);
  }

  /**
   * Makes a write whose response nobody needs. If the cluster takes such writes, it is durable after one round trip to all
   * voters. `operation` is the request of the call.
   */
  async write<Request extends object, Response extends object>(
    call: UnaryCall<Request, Response>,
    operation: FastOperation,
    options: CallOptions,
  ): Promise<void> {
    const prepared = this.#prepare(call, options);
    const wait = this.#limiter.acquire(prepared.deadlineMs, prepared.signal);
    if (wait !== null) await wait;
    try {
      this.#puts.dissolve();
      prepared.place = this.#sessions.next() ?? (await this.#opener.enter(prepared));
      const writing = prepared.place && this.#fastWriter.write(prepared.place, operation, prepared);
      const outcome = writing === null ? 'refused' : await writing;
      if (outcome === 'complete') return;
      if (outcome === 'unknown') {
        const message = 'some members did not answer a write, which may or may not have taken effect';
        prepared.uncertain = new QuorateError('unknown-outcome', message);
      }
      await this.#tryUntilDone(prepared);
    } finally {
      this.#end(prepared);
    }
  }

  #prepare<Request extends object, Response extends object>(
    call: UnaryCall<Request, Response>,
    options: CallOptions,
  ): PreparedCall<Request, Response> {
    const { signal } = options;
    const limit = this.#limitOf(options);
    if (signal?.aborted === true) throw cancelled(signal, 'none');
    return new PreparedCall(call, limit, signal, this.#settings.requestMaxBytes);
  }

  #limitOf(options: CallOptions): TimeLimit {
    const timeoutMs = integer('timeoutMs', options.timeoutMs ?? this.#settings.timeoutMs, 1);
    return { deadlineMs: this.#settings.clock.nowMs() + timeoutMs, timeoutMs };
  }

  /** Begins a call that has its slot. */
  #begin<Response extends object, Result>(
    call: PreparedCall<object, Response>,
    toResult: (response: Response) => Result,
  ): Promise<Result> {
    const { login } = this.#settings;
    if (call.kind !== 'read') this.#puts.dissolve();
    if (call.wantsSession) {
      call.place ??= this.#sessions.next();
      if (call.place === null && this.#opener.mayOpen) return this.#complete(call, null).then(toResult);
    }
    const route = this.#pick(call, noRoutes);
    if (!login.isReady || !route.connection.isReady) {
      return this.#complete(call, this.#try(call, route, false)).then(toResult);
    }
    const { token } = login;
    return this.#send(call, route).then(
      (result) => {
        const first = this.#judge(call, route, token, result);
        if (first.failure !== null) return this.#complete(call, first).then(toResult);
        this.#end(call);
        return toResult(this.#decode(call, first.answer, route));
      },
      (error: unknown) => {
        this.#end(call);
        throw error;
      },
    );
  }

  /** Completes a call after its first attempt. Without one, it begins with a new session. */
  async #complete<Response extends object>(
    call: PreparedCall<object, Response>,
    first: Attempted | Promise<Attempted> | null,
  ): Promise<Response> {
    try {
      if (first === null) call.place = await this.#opener.enter(call);
      return await this.#tryUntilDone(call, await first);
    } finally {
      this.#end(call);
    }
  }

  #end(call: PreparedCall): void {
    call.place?.release();
    this.#limiter.release();
  }

  /**
   * Opens a stream to an endpoint, preferably a healthy one that is not in `tried`. It makes one attempt, because the
   * caller knows how to continue the stream. The caller must pass a failure of the stream to `streamFailed`.
   */
  async openStream(path: string, tried: ReadonlySet<Route>, signal: AbortSignal): Promise<OpenedStream> {
    return this.openStreamAt(this.endpoints.pick(this.endpoints.next(), tried), path, signal);
  }

  /** Opens a stream to the given endpoint. Otherwise like `openStream`. */
  async openStreamAt(
    route: Route,
    path: string,
    signal: AbortSignal,
    requireLeader = true,
  ): Promise<OpenedStream> {
    const { clock, connectTimeoutMs, login, timeoutMs } = this.#settings;
    if (!login.isReady) {
      const refusal = await this.#logIn({ deadlineMs: clock.nowMs() + timeoutMs, signal });
      if (refusal !== null) return { route, token: null, stream: null, failure: refusal };
    }
    const { token } = login;
    if (!route.connection.isReady) {
      const connected = await route.connection.connect(connectTimeoutMs, signal);
      if (connected === 'gave-up') {
        this.#noteUnavailable(route);
        return { route, token, stream: null, failure: unreachable(route.endpoint.address) };
      }
    }
    return { route, token, stream: route.connection.openStream(path, requireLeader), failure: null };
  }

  /** Notes that a stream has failed, and translates the failure. With the advice `log-in`, open another one. */
  streamFailed({ route, token }: OpenedStream, failure: TransportFailure): CallFailure {
    const judged = judgeFailure(failure, 'read', route.endpoint.address, this.#settings.responseMaxBytes);
    if (this.#canLogIn(judged, token)) return { ...judged, advice: 'log-in' };
    if (judged.advice === 'log-in') return { ...judged, advice: 'give-up' };
    if (failure.grpcCode === grpcStatus.unavailable) this.#noteUnavailable(route);
    return judged;
  }

  /** Pauses before retry number `attempt`, from 1 on. Ends early if the signal is aborted or the client is closed. */
  async pauseBefore(attempt: number, signal: AbortSignal): Promise<void> {
    const { backoff, random } = this.#settings;
    await this.#pauses.wait(backoffDelayMs(attempt, backoff, random), signal);
  }

  /**
   * Repeats `work` after each outage until it succeeds, the signal is aborted or the client is closed. `work` must have
   * the same effect if it runs twice.
   */
  async throughOutages<Result>(work: () => Promise<Result>, signal: AbortSignal): Promise<Result> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await work();
      } catch (error) {
        const isOutage = error instanceof QuorateError && error.isOutage;
        if (!isOutage || signal.aborted || this.#closed) throw error;
      }
      await this.pauseBefore(attempt, signal);
    }
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  get settings(): Pick<Settings, 'clock' | 'login' | 'responseMaxBytes' | 'requestMaxBytes'> {
    return this.#settings;
  }

  /** Closes all connections. Calls in flight and later calls reject with `client-closed`. */
  async close(): Promise<void> {
    this.#puts.dissolve();
    this.#closed = true;
    const settled = this.#limiter.close();
    this.#sessions.leave();
    await Promise.all(this.#farewells);
    this.#settings.login.close();
    this.endpoints.close();
    this.#fastWriter.close();
    this.#pauses.endAll();
    await Promise.all([settled, this.#leader.close()]);
  }

  callUnlimited<Response extends object>(call: PreparedCall<object, Response>): Promise<Response> {
    return this.#tryUntilDone(call);
  }

  /** Gives a write a place in a new session, because the cluster does not know the old one any more. */
  async #replaceSession(call: PreparedCall): Promise<void> {
    if (call.place === null) return;
    call.place.release();
    call.place = null;
    call.place = this.#sessions.next() ?? (await this.#opener.enter(call));
  }

  #endSession(session: bigint): void {
    const { path, request } = sessionsService.methods.close;
    const route = this.endpoints.routes.find(({ connection }) => connection.isReady);
    if (route === undefined) return;
    const body = request.encode({ session }).finish();
    const farewell = route.connection
      .unary({ path, body, timeoutMs: farewellMs, signal: undefined, session: null, operation: null })
      .then(() => void this.#farewells.delete(farewell));
    this.#farewells.add(farewell);
  }

  /** Makes attempts until one succeeds. `first` is the first one if it was made already. */
  async #tryUntilDone<Response extends object>(
    call: PreparedCall<object, Response>,
    first: Attempted | null = null,
  ): Promise<Response> {
    const { clock, backoff, random } = this.#settings;
    // The calls that wait for a login repeat it.
    const retriesMax = call.path === authenticate.path ? 0 : this.#settings.retriesMax;
    const round = new Round();
    let retries = 0;
    let logins = 0;
    let mostUseful: QuorateError | null = null;
    for (let made = first; ; made = null) {
      const { route, token, answer, failure } =
        made ?? (await this.#try(call, this.#pick(call, round.tried), logins > 0));
      if (failure === null) return this.#decode(call, answer, route);
      const { error } = failure;
      const advice =
        error.code === 'unimplemented' && call.differsByRelease ? 'next-endpoint' : failure.advice;
      if (error.outcome === 'unknown') call.uncertain = error;
      const { uncertain } = call;
      this.throwIfEnded(call, uncertain ?? error);
      if (logins < loginsMax && this.#canLogIn(failure, token)) {
        logins += 1;
        continue;
      }
      // A call to one given endpoint is not repeated.
      if (advice === 'give-up' || advice === 'log-in' || typeof call.to !== 'string') {
        throw uncertain !== null && saysNothingOfEarlierAttempts.has(error.code) ? uncertain : error;
      }
      if (error.code === 'session-expired') {
        if (call.place !== null) this.#sessions.lost(call.place.session);
        if (uncertain !== null) throw uncertain;
        await this.#replaceSession(call);
      }
      round.failed(route, error);
      mostUseful = uncertain ?? moreUseful(mostUseful, round.summary(error));
      if (clock.nowMs() + call.retryMinMs >= call.deadlineMs) throw mostUseful;
      if (advice === 'next-endpoint' && round.tried.size < this.endpoints.routes.length) continue;
      // Every endpoint lacks the method or is down.
      if (advice === 'next-endpoint' && mostUseful.code === 'unimplemented') throw mostUseful;
      retries += 1;
      const pauseMs = backoffDelayMs(retries, backoff, random);
      if (retries > retriesMax || clock.nowMs() + pauseMs + call.retryMinMs >= call.deadlineMs)
        throw mostUseful;
      await this.#pauses.wait(pauseMs, call.signal);
      this.throwIfEnded(call, mostUseful);
      round.restart();
    }
  }

  /** Waits for a token. All calls wait for the same login, each for as long as it can. Resolves to the reason it fails. */
  async #logIn({
    deadlineMs,
    signal,
  }: Pick<PreparedCall, 'deadlineMs' | 'signal'>): Promise<CallFailure | null> {
    const { clock, login } = this.#settings;
    const ended = new AbortController();
    let failure: QuorateError | null = this.endpoints.waitedTooLong('the login took too long');
    void login
      .renew((name, password) => this.#authenticate(name, password))
      .then((result) => {
        failure = result;
        ended.abort();
      });
    const signals = signal === undefined ? [ended.signal] : [ended.signal, signal];
    await this.#pauses.wait(deadlineMs - clock.nowMs(), AbortSignal.any(signals));
    return failure === null ? null : { error: failure, advice: failure.isOutage ? 'pause' : 'give-up' };
  }

  /** Whether another login may help after a member refused something for which this token was sent. */
  #canLogIn({ error, advice }: CallFailure, token: string | null): boolean {
    const { login, tls } = this.#settings;
    // A certificate is a login at the beginning of each call, but only if the member has authentication on by then.
    if (advice === 'log-in') return login.refused(token) || tls.hasCertificate;
    // Authentication was off, and is on now. The member has taken the client for the user whom its certificate names.
    return token === null && error.code === 'permission-denied' && login.refused(token);
  }

  /** Exchanges a password for a token. Resolves to null if authentication is off, or the members have none. */
  async #authenticate(name: string, password: string): Promise<string | null> {
    const call = { method: authenticate, request: { name, password }, kind: 'read', to: 'leader' } as const;
    try {
      return (await this.#tryUntilDone(this.#prepare(call, {}))).token;
    } catch (error) {
      const code = error instanceof QuorateError ? error.code : null;
      if (code === 'authentication-off' || code === 'unimplemented') return null;
      throw error;
    }
  }

  /**
   * Logs in and connects. Resolves to the reason why that fails, or null. `wasRefused`: a member has refused the call
   * because of its user, or because it had none.
   */
  async #getReady(call: PreparedCall, route: Route, wasRefused: boolean): Promise<CallFailure | null> {
    const { clock, connectTimeoutMs, login } = this.#settings;
    const { path, signal } = call;
    const mayDoWithout = path === authenticate.path || (!wasRefused && sameForAllUsers.has(path));
    if (!login.isReady && !mayDoWithout) {
      const refusal = await this.#logIn(call);
      // Nobody knows yet what an earlier attempt did.
      if (refusal !== null) return { ...refusal, error: call.uncertain ?? refusal.error };
    }
    if (!route.connection.isReady) {
      // For a call to one given endpoint, connect at once, although that may have failed just now: it may have started.
      if (typeof call.to !== 'string') route.connection.forgetFailure();
      const waitMs = Math.min(connectTimeoutMs, call.deadlineMs - clock.nowMs());
      const connected = await route.connection.connect(Math.max(1, waitMs), signal);
      if (connected === 'gave-up') {
        this.#noteUnavailable(route);
        return unreachable(route.endpoint.address);
      }
    }
    return null;
  }

  /** Makes an attempt, and logs in and connects first if necessary. `#getReady` explains `wasRefused`. */
  async #try(call: PreparedCall, route: Route, wasRefused: boolean): Promise<Attempted> {
    const { login } = this.#settings;
    const isReady = login.isReady && route.connection.isReady;
    const failure = isReady ? null : await this.#getReady(call, route, wasRefused);
    if (failure !== null) return { route, token: null, answer: null, failure };
    const { token } = login;
    return this.#judge(call, route, token, await this.#send(call, route));
  }

  /** Never throws, because the call would keep its slot. Rejects only if the connection has a fault. */
  #send(call: PreparedCall, route: Route): Promise<UnaryResult> {
    try {
      return route.connection.unary(call.attempt(this.#settings.clock.nowMs(), this.endpoints.routes.length));
    } catch (error) {
      return rejected(error);
    }
  }

  /** Notes whether the endpoint works, and translates a failure. */
  #judge(call: PreparedCall, route: Route, token: string | null, result: UnaryResult): Attempted {
    if (result.ok) {
      this.endpoints.succeeded(route);
      return { route, token, answer: result, failure: null };
    }
    const { grpcCode } = result.failure;
    // Any other status is an answer, so the endpoint works.
    if (grpcCode === grpcStatus.unavailable || grpcCode === grpcStatus.deadlineExceeded)
      this.#noteUnavailable(route);
    const { responseMaxBytes } = this.#settings;
    const { address } = route.endpoint;
    const failure = judgeFailure(result.failure, call.kind, address, responseMaxBytes, call.decodeRequest());
    return { route, token, answer: null, failure };
  }

  #noteUnavailable(route: Route): void {
    this.endpoints.failed(route);
    this.#leader.lost(route);
  }

  #pick(call: PreparedCall, tried: ReadonlySet<Route>): Route {
    if (typeof call.to !== 'string') return call.to;
    const preferred = call.to === 'any' ? this.endpoints.next() : this.#leader.route();
    return this.endpoints.pick(preferred, tried);
  }

  #decode<Response extends object>(
    call: PreparedCall<object, Response>,
    answer: UnaryAnswer,
    route: Route,
  ): Response {
    const response = call.decodeResponse(answer, route.endpoint.address);
    this.#leader.observe(route, response);
    this.#opener.noteAnswer();
    return response;
  }

  /** Throws `cancelled` or `client-closed` instead of the transport's error if the signal or `close` ended the call. */
  throwIfEnded(call: PreparedCall, error: QuorateError): void {
    if (call.signal?.aborted === true) throw cancelled(call.signal, error.outcome);
    if (this.#closed) {
      throw new QuorateError('client-closed', 'the client was closed during the call', {
        outcome: error.outcome,
      });
    }
  }
}

function putCall(request: PutRequest) {
  return { method: kvService.methods.put, request, kind: 'session-write', to: 'leader' } as const;
}

function itself<Value>(value: Value): Value {
  return value;
}

function cancelled(signal: AbortSignal, outcome: 'none' | 'unknown'): QuorateError {
  return new QuorateError('cancelled', 'the call was cancelled', { outcome, cause: signal.reason });
}

function unreachable(address: string): CallFailure {
  const error = new QuorateError('unavailable', `${address} is not available: no connection in time`, {
    endpoint: address,
  });
  return { error, advice: 'next-endpoint' };
}
