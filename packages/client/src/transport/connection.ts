import type { OperationMethod, SessionStamp } from '@quorate/protocol';
import type { TransportFailure } from './transport-failure.ts';

/** Says who makes the calls. A connection sends the token as the metadata `token` with each of them. */
export interface Credentials {
  /** The present token. Null if nobody has logged in. */
  readonly token: string | null;
  /** The cluster that the calls are for, or 0n for any. It is sent as the metadata `quorate-cluster`, in hexadecimal. */
  readonly clusterId?: bigint;
  /**
   * The timeline of that cluster, or undefined for any. It is sent as the metadata `quorate-history`, in hexadecimal, and as `0`
   * for any. Members tell their history id only in the answers to calls with that metadata.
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
  /** The id of a write in the client session, or null. */
  readonly session: SessionStamp | null;
  /** The method by which the request can travel with others in a message, or null. */
  readonly operation: OperationMethod | null;
  /** Whether it is for the member at this endpoint, whichever cluster that has. Default false. */
  readonly isForAnyCluster?: boolean;
};

/** An attempt whose request can travel with others. */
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

/** A stream of messages in both directions. If one side does not read, the other side has to wait. */
export type MessageStream = {
  send(body: Uint8Array): void;
  /** Null if the stream takes a message now, which is the default. Otherwise wait for this before the next one. */
  room?(): Promise<void> | null;
  /** Tells the server that no more messages follow. */
  end(): void;
  /** While it is idle, the stream does not keep the process running. */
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

/** What a connection knows about a member beyond its answers. Only one to a member in the same process does. */
export type MemberCondition = {
  /** Stands for the endpoint in messages, such as `member a`. */
  readonly member: string;
  /** Why the member cannot serve: words that follow `member`, and advice. Null if nothing is known to be wrong. */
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
  /** Whether `unary` can send a PUT_MANY now, which is an operation and no call. Default false. */
  readonly takesPutMany?: boolean;
  /** Whether the client may open further connections to the endpoint, and close this one if it is useless. Default false. */
  readonly isReplaceable?: boolean;
  /** Whether each call and stream may reach another member, as behind an HTTP/2 proxy. Default false. */
  readonly spreadsCalls?: boolean;
  /** What is known of the member without asking it. Only a connection within the process knows anything. */
  condition?(): MemberCondition;
  /** Connects if necessary, and waits for that for at most `timeoutMs`. */
  connect(timeoutMs: number, signal: AbortSignal | undefined): Promise<ConnectResult>;
  /** Allows the next `connect` to make an attempt at once, even if the last attempt has just failed. */
  forgetFailure(): void;
  /** Sends one request and waits for its answer, until the time limit, an aborted signal or `close` ends that. */
  unary(attempt: UnaryAttempt): Promise<UnaryResult>;
  /** Opens a stream. With `requireLeader`, a member ends the stream when it has known no leader for a while. */
  openStream(path: string, requireLeader: boolean): MessageStream;
  /** Closes the connection for good. Calls in flight fail. */
  close(): void;
}
