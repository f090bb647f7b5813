import type { OperationMethod, SessionStamp } from '@quorate/protocol';
import type { TransportFailure } from './transport-failure.ts';

/** Identifies the caller. A connection sends the token with each call, as the metadata `token`. */
export interface Credentials {
  /** The current auth token. Null if the client has not logged in. */
  readonly token: string | null;
  /** The cluster that the calls are for, or 0n for any. It is sent as the metadata `quorate-cluster`, in hexadecimal. */
  readonly clusterId?: bigint;
  /**
   * The history id that the calls are for, or undefined for any. A cluster gets a new history id with each bootstrap,
   * restore or forced recovery.
   *
   * The id is sent in hexadecimal as the metadata `quorate-history`. Undefined is sent as `0` rather than omitted,
   * because a member reports its own history id only to calls that carry this metadata.
   */
  readonly historyId?: bigint | undefined;
}

/** The metadata that carries the token. */
export const tokenKey = 'token';

/** One attempt to send a request on a connection. */
export type UnaryAttempt = {
  readonly path: string;
  /** The encoded request. */
  readonly body: Uint8Array;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  /**
   * Identifies a write within the client session, so that retries are deduplicated. Null if the request is not a write
   * in a session.
   */
  readonly session: SessionStamp | null;
  /**
   * The request's type on the shared stream (`OperationStream`), where one message carries many requests. Null if the
   * request cannot use that stream, and needs a separate call.
   */
  readonly operation: OperationMethod | null;
  /**
   * If true, the request does not name a cluster id or history id. The member at this endpoint then answers, no matter
   * which cluster the member belongs to. Default false.
   */
  readonly isForAnyCluster?: boolean;
};

/** An attempt that can use the shared stream (`OperationStream`), where one message carries many requests. */
export type OperationAttempt = UnaryAttempt & { readonly operation: OperationMethod };

/** The metadata that carries the id of a write in the client session (`quorate/v1/sessions.proto`). */
export const sessionKey = 'quorate-session';

export function toSessionMetadata(stamp: SessionStamp): string {
  const id = `${stamp.session} ${stamp.sequence} ${stamp.firstIncomplete} ${stamp.nonce}`;
  return stamp.predecessors === undefined ? id : [id, ...stamp.predecessors.sequences].join(' ');
}

/** The encoded response. */
export type UnaryAnswer = { readonly ok: true; readonly body: Uint8Array };

export type UnaryResult = UnaryAnswer | { readonly ok: false; readonly failure: TransportFailure };

/**
 * - `ready`: the connection is open.
 * - `failed`: connecting has just failed, and it is too early for another attempt. A call then fails at once, with the
 *   reason.
 * - `gave-up`: the time limit was reached, the signal was aborted, or `close` was called.
 */
export type ConnectResult = 'ready' | 'failed' | 'gave-up';

/** A bidirectional stream of messages, with backpressure: if one side does not read, the other side has to wait. */
export type MessageStream = {
  send(body: Uint8Array): void;
  /**
   * Checks for backpressure. Returns null if the stream can take a message now. Otherwise returns a promise, which the
   * sender awaits before it sends. A stream without this method can always take a message.
   */
  room?(): Promise<void> | null;
  /** Tells the server that no more messages follow. */
  end(): void;
  /** Marks the stream as idle or in use. An idle stream does not keep the process running. */
  setIdle(isIdle: boolean): void;
  /** Cancels the stream, and drops messages that were not read. */
  cancel(): void;
  /** Yields the server's messages. Returns the failure that ended the stream, or null if it ended without an error. */
  messages(): AsyncGenerator<Uint8Array, TransportFailure | null, undefined>;
};

/** A stream that could not be opened. */
export function failedStream(failure: TransportFailure): MessageStream {
  return {
    send: () => undefined,
    end: () => undefined,
    setIdle: () => undefined,
    cancel: () => undefined,
    // eslint-disable-next-line require-yield -- there is nothing to receive
    async *messages() {
      return failure;
    },
  };
}

/** What a connection knows about its member's state. Only a connection to a member in the same process has this. */
export type MemberCondition = {
  /** The name to use for the endpoint in error messages, such as `member a`. */
  readonly member: string;
  /**
   * Why the member cannot serve, or null if no problem is known. `cause` is worded to follow the member's name in an
   * error message. For example, the cause "has stopped: ..." gives "member a has stopped: ...".
   */
  readonly trouble: {
    readonly cause: string;
    readonly hint: string;
    /** @internal The member will never serve again. */
    readonly hasStopped?: true;
  } | null;
};

/** A connection to one endpoint. */
export interface Connection {
  /** True if the connection is open, as far as this process knows. */
  readonly isReady: boolean;
  /**
   * Whether `unary` can send a batch of puts (PUT_MANY) now. A batch can travel only on the shared `OperationStream`,
   * because the server has no separate gRPC method for it. Default false.
   */
  readonly takesPutMany?: boolean;
  /**
   * Whether the client may replace this connection: open another connection to the same endpoint, and close this one.
   * Default false.
   */
  readonly isReplaceable?: boolean;
  /**
   * Whether different calls and streams on this connection may reach different members, as they can through an HTTP/2
   * proxy. Default false.
   */
  readonly spreadsCalls?: boolean;
  /**
   * Returns the member's state without sending a request. Only a connection to a member in the same process implements
   * this method.
   */
  condition?(): MemberCondition;
  /** Connects if necessary, and waits at most `timeoutMs` for the connection. */
  connect(timeoutMs: number, signal: AbortSignal | undefined): Promise<ConnectResult>;
  /** Allows the next `connect` to make an attempt at once, even if the last attempt has just failed. */
  forgetFailure(): void;
  /** Sends one request and waits for its answer. A timeout, an aborted signal or `close` ends the wait. */
  unary(attempt: UnaryAttempt): Promise<UnaryResult>;
  /** Opens a stream. With `requireLeader`, the member ends the stream after it has been without a leader for a while. */
  openStream(path: string, requireLeader: boolean): MessageStream;
  /** Closes the connection for good. Calls in flight fail. */
  close(): void;
}
