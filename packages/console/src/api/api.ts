import { ApiError, cancelled, mayFollowExecution, QuietStreamError, unavailable } from './api-error.ts';
import type { Connection, Target } from './connection.ts';
import { linesOf } from './lines.ts';
import { type Method, onlyReads } from './method.ts';
import type { Session } from './session.ts';

type ErrorBody = { readonly message?: string; readonly code?: number };
type StreamLine<Response> = { readonly result?: Response; readonly error?: ErrorBody };

const attemptsMax = 3;
/** How long an answer through a balancer may take to begin: if the call can be sent again, and if not. */
const repeatAfterMs = 3_000;
const balancedMaxMs = 60_000;

/**
 * Calls a member by its JSON gateway. If that fails, a read is sent again, to another member or the same balancer. A change never is.
 *
 * An `Api` belongs to one user. If the token has expired, the login form appears, and the call goes on when that user has
 * logged in again. A logout or another user ends all calls and streams for good. Failures are an `ApiError`, or the reason
 * of the signal.
 */
export class Api {
  readonly #connection: Connection;
  readonly #session: Session;
  readonly #ended: AbortSignal;
  /** The name of the user who has logged in, or null. */
  readonly user: string | null;

  constructor(connection: Connection, session: Session) {
    this.#connection = connection;
    this.#session = session;
    this.#ended = session.ended;
    this.user = session.user;
  }

  /** Whether each call may reach another member. */
  get isBalanced(): boolean {
    return this.#connection.isBalanced;
  }

  get host(): Connection['host'] {
    return this.#connection.host;
  }

  /** Calls a method that answers once. */
  async call<Request, Response>(
    method: Method<Request, Response>,
    request: Request,
    signal?: AbortSignal,
  ): Promise<Response> {
    const { target } = this.#connection;
    const ended = AbortSignal.any([this.#ended, ...(signal === undefined ? [] : [signal])]);
    const response = await this.#send(method, request, ended);
    const answer: unknown = await response.json().catch(() => {
      throw unreachable(target, method, ended);
    });
    this.#ended.throwIfAborted();
    return answer as Response;
  }

  /**
   * Calls a method that answers with a stream, such as a watch. The stream ends when the signal is aborted, or when the
   * caller stops to read.
   */
  async *stream<Request, Response>(
    method: Method<Request, Response>,
    request: Request,
    signal?: AbortSignal,
  ): AsyncGenerator<Response> {
    const quiet = new AbortController();
    const ended = AbortSignal.any([this.#ended, quiet.signal, ...(signal === undefined ? [] : [signal])]);
    const { body } = await this.#send(method, request, ended);
    if (body === null) return;
    const { target } = this.#connection;
    const lines = linesOf(body);
    try {
      for (;;) {
        const next = this.#within(lines.next(), method.quietMaxMs, () => quiet.abort(new QuietStreamError()));
        const { done, value: line } = await next.catch(() => {
          throw unreachable(target, method, ended);
        });
        this.#ended.throwIfAborted();
        if (done === true) return;
        const { result, error } = JSON.parse(line) as StreamLine<Response>;
        if (error !== undefined) throw errorOf(error, method);
        if (result !== undefined) yield result;
      }
    } finally {
      // Closes the connection if the caller has stopped. If it was lost, there is nothing to close.
      await lines.return(undefined).catch(() => undefined);
    }
  }

  async #send(method: Method<unknown, unknown>, request: unknown, signal: AbortSignal): Promise<Response> {
    for (;;) {
      if (this.#session.isLoginNeeded && method.isLogin !== true) {
        await this.#session.ready(signal);
        // Logins were turned off, so nobody has confirmed the change.
        if (this.#session.token === null && !onlyReads(method))
          throw new ApiError('the login has ended', cancelled);
      }
      this.#session.followOtherTabs();
      // From here to the request nothing waits, so the token is never that of another user.
      signal.throwIfAborted();
      const { token } = this.#session;
      const response = await this.#post(method, request, token, signal);
      if (response.ok) return response;
      const error = errorOf(
        await response.json().catch(() => ({ message: `HTTP status ${response.status}` })),
        method,
      );
      this.#ended.throwIfAborted();
      if (!error.isLoginNeeded || method.isLogin === true) throw error;
      this.#session.refuse(token);
    }
  }

  async #post(
    method: Method<unknown, unknown>,
    request: unknown,
    token: string | null,
    signal: AbortSignal,
    attempt = 1,
  ): Promise<Response> {
    if (this.#connection.isForeign)
      throw new ApiError('another cluster answers at this address; reload the page to use it', unavailable);
    const { path, timeoutMs, quietMaxMs } = method;
    const { target, isBalanced } = this.#connection;
    const mayRetry = onlyReads(method) && attempt < attemptsMax;
    const timeout = timeoutMs === undefined ? [] : [AbortSignal.timeout(timeoutMs)];
    const dropped = new AbortController();
    const sent = fetch(`${target.root}v3/${path}`, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        ...(token !== null && { authorization: token }),
        // With bookmarks, a watch that is reopened needs no history that may be compacted.
        ...(isBalanced && quietMaxMs !== undefined && { 'grpc-metadata-quorate-bookmarks': 'true' }),
      },
      body: JSON.stringify(request),
      signal: AbortSignal.any([target.left, dropped.signal, signal, ...timeout]),
    });
    const limitMs = mayRetry ? repeatAfterMs : balancedMaxMs;
    // Browsers do not say why a request has failed.
    const response = await this.#within(sent, limitMs, () => dropped.abort()).catch(() => null);
    if (response !== null && !isUnserved(response, isBalanced && mayRetry)) return response;
    dropped.abort();
    const error = unreachable(target, method, signal);
    await this.#connection.check();
    const mayReachOther = target.left.aborted || (this.isBalanced && this.#connection.silentSinceMs === null);
    if (!mayRetry || !mayReachOther) throw error;
    return this.#post(method, request, token, signal, attempt + 1);
  }

  /** Limits a wait behind a balancer. Elsewhere the connection notices a member that hangs. */
  async #within<Result>(
    work: Promise<Result>,
    limitMs: number | undefined,
    abort: () => void,
  ): Promise<Result> {
    if (limitMs === undefined) return work;
    // The first calls of a page begin before it knows where it is.
    const timer = setInterval(() => this.isBalanced && abort(), limitMs);
    return work.finally(() => clearInterval(timer));
  }
}

/** Whether a proxy has answered for a member that it lost. A member's own refusal counts only if another may do better. */
function isUnserved({ status, headers }: Response, mayAskOther: boolean): boolean {
  const isFromMember = headers.get('content-type')?.startsWith('application/json') === true;
  return [502, 503, 504].includes(status) && (mayAskOther || !isFromMember);
}

/** The error for a connection that has failed. Throws the reason of the signal if that has closed it. */
function unreachable({ name }: Target, method: Method<unknown, unknown>, signal: AbortSignal): ApiError {
  signal.throwIfAborted();
  const outcome = onlyReads(method)
    ? ''
    : '; a change may or may not have been made, so look before you try again';
  return new ApiError(`${name ?? 'the member'} does not answer${outcome}`, unavailable, !onlyReads(method));
}

function errorOf(
  { message = 'the member gave no reason', code = 2 }: ErrorBody,
  method: Method<unknown, unknown>,
): ApiError {
  return new ApiError(message, code, !onlyReads(method) && mayFollowExecution(message, code));
}
