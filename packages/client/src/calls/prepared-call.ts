import {
  authService,
  browseService,
  type Codec,
  type OperationMethod,
  quotasService,
  reportsService,
  type ResponseHeader,
  type SessionStamp,
  versionsService,
  WireError,
} from '@quorate/protocol';
import { asBuffer } from '../bytes.ts';
import { beginCall } from '../clock.ts';
import { answerMarginMs } from '../transport/answer-margin.ts';
import type { CallKind } from '../transport/call-failure.ts';
import type { CallOptions } from './call-options.ts';
import { integer, type Settings } from '../client-options.ts';
import type { WriteId } from '../sessions/client-session.ts';
import { type Timeline, noHistory } from '../endpoints/cluster-guard.ts';
import type { UnaryMethod } from '../transport/ask-once.ts';
import type { UnaryAnswer, UnaryAttempt } from '../transport/connection.ts';
import type { Sendable } from '../endpoints/sendable.ts';
import type { Route } from '../endpoints/endpoint-set.ts';
import { operationMethodOf } from '../transport/operation-stream.ts';
import { type Outcome, QuorateError } from '../quorate-error.ts';
import type { WriteOrder } from '../sessions/write-order.ts';
import type { WriteTicket } from '../sessions/write-ticket.ts';
import { currentCall } from '../diagnostics/call-context.ts';
import type { TracedCall } from '../diagnostics/messages.ts';

export type UnaryCall<Request, Response> = {
  readonly method: UnaryMethod<Request, Response>;
  readonly request: Request;
  readonly kind: CallKind;
  /**
   * `leader`: the leader if it is known, else any member. `any`: the members in turn. A `Route`: only that endpoint.
   */
  readonly to: 'leader' | 'any' | Route;
  /**
   * The operation under which the call is sent on the operation stream. Set for a method that only some members accept
   * there.
   */
  readonly operation?: OperationMethod | undefined;
  /**
   * The timeline whose revisions the request names. After a restore the call is not retried, and rejects with
   * `conflict`.
   */
  readonly readIn?: Timeline | undefined;
  /** Counts each time that the request is sent, also as a hedged copy. */
  readonly attempts?: { count: number } | undefined;
};

/** A call's deadline on the client's clock, and the timeout from which the deadline was computed. */
export type TimeLimit = {
  readonly deadlineMs: number;
  readonly timeoutMs: number;
  /**
   * The traced call that owns this deadline. It is passed explicitly, because a queued request resumes in another
   * call's async context.
   */
  readonly trace: TracedCall | null;
};

/** A symbol, so that no check of options and no public type knows it. */
const sharedDeadline = Symbol('sharedDeadline');

/** The time limit of a call that begins now, or the one from `withSharedLimit`. Throws `invalid-argument`. */
export function timeLimitOf(
  options: CallOptions & { [sharedDeadline]?: number },
  settings: Settings,
): TimeLimit {
  const timeoutMs = integer('timeoutMs', options.timeoutMs ?? settings.timeoutMs, 1);
  const deadlineMs = options[sharedDeadline] ?? beginCall(settings.clock) + timeoutMs;
  return { deadlineMs, timeoutMs, trace: currentCall() };
}

/** Returns options that give all requests of a call one time limit, which begins now. */
export function withSharedLimit<Options extends CallOptions>(options: Options, settings: Settings): Options {
  return { ...options, [sharedDeadline]: timeLimitOf(options, settings).deadlineMs };
}

/** With several endpoints, an attempt that may be retried gets half of the remaining time, but at least this long. */
const attemptMinMs = 1_000;

/** During an upgrade, some members of a cluster have these services, or all their methods, and others do not. */
const newerServices = [authService, browseService, quotasService, reportsService, versionsService].map(
  ({ serviceName }) => `/${serviceName}/`,
);

/**
 * A call with its request and its limits, for all its attempts.
 *
 * Everything that waits for an answer is an instance of a class, not an object literal. When V8 sees that the objects
 * of a literal survive a collection, it creates all later objects of that literal in its old generation. There they
 * keep the rest of their call alive until the next full collection, which took a quarter of a busy client's time.
 */
export class PreparedCall<Response extends object = object, Request extends object = object>
  implements Sendable
{
  readonly path: string;
  readonly to: 'leader' | 'any' | Route;
  readonly deadlineMs: number;
  readonly timeoutMs: number;
  readonly retryMinMs: number;
  readonly trace: TracedCall | null;
  readonly signal: AbortSignal | undefined;
  readonly readIn: Timeline | undefined;
  readonly isOperation: boolean;
  /**
   * Whether to skip the check of the cluster id. Tools query single endpoints to find out that they belong to different
   * clusters.
   */
  readonly isForAnyCluster: boolean;
  readonly wantsSession: boolean;
  /** The id of a write in the client session. Null for other calls, and if the cluster has no sessions. */
  writeId: WriteId | null = null;
  /** Null unless the call writes keys. */
  ticket: WriteTicket | null = null;
  /** The error of the last attempt that may have taken effect, or null. */
  uncertain: QuorateError | null = null;
  /** The timeline that the client had when it sent the latest attempt. */
  named = noHistory;
  /** The latest answer, if `headerOf` could decode it. */
  #response: Response | null = null;
  /** The encoded request. */
  readonly body: Uint8Array;
  readonly #method: UnaryMethod<Request, Response>;
  readonly #kind: CallKind;
  readonly #operation: OperationMethod | null;
  readonly #attempts: { count: number } | undefined;

  /** `body` is the request if it is encoded already. Throws `request-too-large`. */
  constructor(
    { method, request, kind, to, operation, readIn, attempts }: UnaryCall<Request, Response>,
    { deadlineMs, timeoutMs, trace }: TimeLimit,
    signal: AbortSignal | undefined,
    requestMaxBytes: number,
    body: Uint8Array = method.request.encode(request).finish(),
  ) {
    this.path = method.path;
    this.to = to;
    this.deadlineMs = deadlineMs;
    this.timeoutMs = timeoutMs;
    // Do not retry a write with less time left. The retry could time out, and so replace a definite error with an
    // unknown outcome.
    this.retryMinMs = kind === 'read' ? 0 : 2 * answerMarginMs(timeoutMs);
    this.trace = trace;
    this.signal = signal;
    this.readIn = readIn;
    this.#method = method;
    this.#kind = kind;
    this.#attempts = attempts;
    this.#operation = operation ?? operationMethodOf(method.path, request);
    this.isOperation = this.#operation !== null;
    this.isForAnyCluster = typeof to !== 'string' && !this.isOperation;
    this.wantsSession = kind === 'session-write';
    this.body = body;
    if (this.body.length > requestMaxBytes) {
      const message = `the request is too large: ${this.body.length} bytes, and at most ${requestMaxBytes} are sent`;
      throw new QuorateError('request-too-large', message);
    }
  }

  /** Whether another member may have the method if one member lacks it. */
  get differsByRelease(): boolean {
    return newerServices.some((service) => this.path.startsWith(service));
  }

  /** Without a session, a write must not be retried. */
  get kind(): CallKind {
    return this.wantsSession && this.writeId === null ? 'write' : this.#kind;
  }

  maySend(order: WriteOrder, route: Route): boolean {
    const { ticket, writeId: id } = this;
    return ticket === null || ticket.blocker === null || order.maySend(ticket, { route, id, batch: null });
  }

  /**
   * Records the attempt, so that later writes may be pipelined behind it. A write without a client session is not
   * recorded: it is a separate gRPC call, and etcd runs those concurrently. Behind a proxy, no separate gRPC calls keep
   * their order.
   */
  noteSent(order: WriteOrder, route: Route): void {
    if (!this.isOperation && route.connection.spreadsCalls === true) return;
    if (this.ticket !== null && this.writeId !== null) order.sent(this.ticket, this.writeId, route);
  }

  tracedCalls(): readonly TracedCall[] {
    return this.trace === null ? [] : [this.trace];
  }

  /**
   * Decodes the request for an error message. Returns an empty object if the request is nested too deeply to decode.
   */
  decodeRequest(): object {
    try {
      return this.#method.request.decode(this.body);
    } catch (error) {
      if (error instanceof WireError) return {};
      throw error;
    }
  }

  /** The header of an answer, if it has one. `decodeResponse` reports a malformed answer. */
  headerOf({ body }: UnaryAnswer): ResponseHeader | undefined {
    try {
      this.#response = this.#method.response.decode(asBuffer(body));
    } catch {
      this.#response = null;
    }
    return (this.#response as { header?: ResponseHeader } | null)?.header;
  }

  /** Throws `server-error` if the answer of this endpoint is malformed. */
  decodeResponse({ body }: UnaryAnswer, endpoint: string): Response {
    if (this.#response !== null) return this.#response;
    return decodeAnswer(this.#method.response, body, endpoint, this.#kind === 'read' ? 'none' : 'unknown');
  }

  /**
   * Builds the next attempt. If the call may be retried and there are several `endpoints`, the attempt leaves time to
   * fail over.
   */
  attempt(nowMs: number, endpoints: number, order: WriteOrder): UnaryAttempt {
    const { ticket, writeId } = this;
    if (this.#attempts !== undefined) this.#attempts.count += 1;
    const stamp = writeId?.stamp(ticket === null ? undefined : order.predecessors(ticket, writeId)) ?? null;
    const isLast = typeof this.to !== 'string' || endpoints === 1 || this.kind === 'write';
    const timeoutMs = attemptTimeoutMs(this.deadlineMs - nowMs, isLast);
    // Send a write without a client session as a separate gRPC call. A stopping member finishes or refuses such a call,
    // whereas the writes on its operation stream get an unknown outcome.
    return new Attempt(this, timeoutMs, stamp, this.kind === 'write' ? null : this.#operation);
  }
}

/** Throws `server-error` with this outcome if the answer of the endpoint is malformed. */
export function decodeAnswer<Response>(
  codec: Codec<Response>,
  body: Uint8Array,
  endpoint: string,
  outcome: Outcome = 'none',
): Response {
  try {
    return codec.decode(asBuffer(body));
  } catch (cause) {
    const message = `${endpoint} answered with a malformed message`;
    throw new QuorateError('server-error', message, { outcome, endpoint, cause });
  }
}

/** The timeout of an attempt. Unless the attempt is the last, it leaves time for a retry. */
export function attemptTimeoutMs(remainingMs: number, isLast: boolean): number {
  const wholeMs = Math.max(1, remainingMs);
  return isLast ? wholeMs : Math.min(wholeMs, Math.max(wholeMs / 2, attemptMinMs));
}

class Attempt implements UnaryAttempt {
  readonly path: string;
  readonly body: Uint8Array;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  readonly session: SessionStamp | null;
  readonly operation: OperationMethod | null;
  readonly isForAnyCluster: boolean;

  constructor(
    call: PreparedCall,
    timeoutMs: number,
    session: SessionStamp | null,
    operation: OperationMethod | null,
  ) {
    this.path = call.path;
    this.body = call.body;
    this.timeoutMs = timeoutMs;
    this.signal = call.signal;
    this.session = session;
    this.operation = operation;
    this.isForAnyCluster = call.isForAnyCluster;
  }
}
