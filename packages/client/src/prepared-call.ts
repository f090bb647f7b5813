import { type Codec, type OperationMethod, type SessionStamp, WireError } from '@quorate/protocol';
import { answerMarginMs } from './answer-margin.ts';
import type { CallKind } from './call-failure.ts';
import type { Settings } from './client-options.ts';
import type { UnaryAnswer, UnaryAttempt } from './connection.ts';
import type { Route } from './endpoint-set.ts';
import { operationMethodOf } from './operation-stream.ts';
import { PlainPut } from './plain-put.ts';
import { QuorateError } from './quorate-error.ts';
import type { WritePlace } from './write-sessions.ts';

/** A method of the API with one request and one response. */
export type UnaryMethod<Request, Response> = {
  readonly path: string;
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
};

export type UnaryCall<Request, Response> = {
  readonly method: UnaryMethod<Request, Response>;
  readonly request: Request;
  readonly kind: CallKind;
  /** `leader`: the leader if it is known, else any member. `any`: the members in turn. Otherwise only this endpoint. */
  readonly to: 'leader' | 'any' | Route;
};

/**
 * If there are several endpoints, a read waits for one of them for half of its remaining time, and at least this long.
 */
const attemptMinMs = 1_000;

/**
 * A call with its request and its limits, for all its attempts.
 *
 * Everything that waits for an answer is an instance of a class, and no object literal. When V8 sees that the objects of a
 * literal survive a collection, it creates all later ones in its old generation. There they keep the rest of their call
 * alive until the next full collection, which took a quarter of a busy client's time.
 */
export class PreparedCall<Request extends object = object, Response extends object = object> {
  readonly to: 'leader' | 'any' | Route;
  readonly deadlineMs: number;
  /** No further attempt begins if less time than this is left. */
  readonly retryMinMs: number;
  readonly signal: AbortSignal | undefined;
  /** The place of a write in the client's session. Null for other calls, and if the cluster has no sessions. */
  place: WritePlace | null = null;
  /** The last attempt that may have had an effect, or null. */
  uncertain: QuorateError | null = null;
  readonly #method: UnaryMethod<Request, Response>;
  readonly #request: Uint8Array | PlainPut;
  readonly #kind: CallKind;
  readonly #operation: OperationMethod | null;

  /** Throws `request-too-large`. */
  constructor(
    { method, request, kind, to }: UnaryCall<Request, Response>,
    timeoutMs: number,
    signal: AbortSignal | undefined,
    { clock, requestMaxBytes }: Pick<Settings, 'clock' | 'requestMaxBytes'>,
  ) {
    this.to = to;
    this.deadlineMs = clock.nowMs() + timeoutMs;
    // An attempt that runs out of time has an unknown outcome, which is worse than the known error of the last attempt.
    this.retryMinMs = kind === 'read' ? 0 : 2 * answerMarginMs(timeoutMs);
    this.signal = signal;
    this.#method = method;
    this.#kind = kind;
    this.#operation = operationMethodOf(method.path, request);
    const put = PlainPut.of(method.path, request);
    if (put !== undefined && put.maxBytes <= requestMaxBytes) {
      this.#request = put;
      return;
    }
    this.#request = method.request.encode(request).finish();
    if (this.#request.length > requestMaxBytes) {
      const message = `the request is too large: ${this.#request.length} bytes, and at most ${requestMaxBytes} are sent`;
      throw new QuorateError('request-too-large', message);
    }
  }

  get path(): string {
    return this.#method.path;
  }

  get wantsSession(): boolean {
    return this.#kind === 'session-write';
  }

  /** Without a session, a write must not be repeated. */
  get kind(): CallKind {
    return this.wantsSession && this.place === null ? 'write' : this.#kind;
  }

  /** The request, for the message of an error. It is empty if it is nested too deep for anybody to decode it. */
  decodeRequest(): object {
    try {
      return this.#method.request.decode(bodyOf(this.#request));
    } catch (error) {
      if (error instanceof WireError) return {};
      throw error;
    }
  }

  /** Throws `server-error` if the answer of this endpoint is malformed. */
  decodeResponse({ body, decoded }: UnaryAnswer, endpoint: string): Response {
    if (decoded !== undefined) return decoded as Response;
    try {
      return this.#method.response.decode(body);
    } catch (cause) {
      const outcome = this.#kind === 'read' ? 'none' : 'unknown';
      const message = `${endpoint} answered with a malformed message`;
      throw new QuorateError('server-error', message, { outcome, endpoint, cause });
    }
  }

  /** The next attempt. A call that may be repeated leaves time for another one of so many endpoints. */
  attempt(nowMs: number, endpoints: number): UnaryAttempt {
    const remainingMs = Math.max(1, this.deadlineMs - nowMs);
    const isLast = typeof this.to !== 'string' || endpoints === 1 || this.kind === 'write';
    const timeoutMs = isLast ? remainingMs : Math.min(remainingMs, Math.max(remainingMs / 2, attemptMinMs));
    return new Attempt(this, this.#request, timeoutMs, this.#operation);
  }
}

class Attempt implements UnaryAttempt {
  readonly path: string;
  readonly #request: Uint8Array | PlainPut;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  readonly session: SessionStamp | null;
  readonly operation: OperationMethod | null;

  constructor(
    call: PreparedCall,
    request: Uint8Array | PlainPut,
    timeoutMs: number,
    operation: OperationMethod | null,
  ) {
    this.path = call.path;
    this.#request = request;
    this.timeoutMs = timeoutMs;
    this.signal = call.signal;
    this.session = call.place?.stamp() ?? null;
    this.operation = operation;
  }

  get body(): Uint8Array {
    return bodyOf(this.#request);
  }

  get plainPut(): PlainPut | undefined {
    return this.#request instanceof PlainPut ? this.#request : undefined;
  }
}

function bodyOf(request: Uint8Array | PlainPut): Uint8Array {
  return request instanceof PlainPut ? request.encode() : request;
}
