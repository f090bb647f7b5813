import type { Author, SessionStamp } from '@quorate/protocol';
import type { Call, CallStages, CancelSignal, Replica } from '@quorate/replica';
import type { Connection } from './fair-pool.ts';
import { sessionOf } from './session-metadata.ts';

/** What a front knows about a call, apart from its request. */
export type IncomingCall = {
  /** The client's timeout in milliseconds, or null if it sent none. A stream is ended by the client itself. */
  readonly timeoutMs: number | null;
  /**
   * Aborted when the client cancels the call or its connection closes. May be a getter that creates the signal on first
   * use, because not every call needs one.
   */
  readonly signal: CancelSignal;
  readonly connection: Connection;
  /** The user who has logged in for the whole connection, in a protocol where clients can do so. */
  readonly login?: Author | undefined;
  /**
   * Whether the front accepts a watch's responses as chunks of gRPC's byte stream. Otherwise it gets whole messages.
   */
  readonly sendsParts?: boolean;
  /** Returns a metadata value. `name` is in lower case. */
  metadata(name: string): string | null;
};

/** The timeouts of calls, in milliseconds. */
export type CallTimes = {
  /** The longest timeout, and the default when the client sends none. */
  readonly timeoutMaxMs: number;
  /**
   * The server gives up this much before the client's deadline, but at most a quarter of the client's timeout. So the
   * client learns whether its request may have had an effect, which its own "deadline exceeded" does not tell.
   */
  readonly answerReserveMs: number;
};

/** The time that a response needs to reach its client, in milliseconds. */
const answerTravelMs = 50;

/**
 * As in etcd, a call gets five seconds, plus two election timeouts for a change of leader. The reserve for the response
 * includes one tick, because the replica checks deadlines once per tick.
 */
export function callTimes(tickMs: number, electionTimeoutMs: number): CallTimes {
  return { timeoutMaxMs: 5_000 + 2 * electionTimeoutMs, answerReserveMs: tickMs + answerTravelMs };
}

/** The work that the operations of one message share. A handler calls these methods instead of the member's. */
export type Batch = Pick<Replica, 'propose' | 'linearize'>;

/** A call whose front decides when its write is proposed. */
export type BatchedCall = IncomingCall & { readonly batch?: Batch | undefined };

/** What a handler knows about its call. It can be passed to the replica as a `Call`. */
export class CallContext implements Call {
  /** When the replica gives up, on the member's monotonic clock. */
  deadlineMs: number;
  /**
   * When the client gives up, on the same clock. May be later than `deadlineMs`. Infinity if the client sent no
   * timeout.
   */
  readonly clientDeadlineMs: number;
  /** The longest timeout of one request to the replica, in milliseconds. */
  readonly timeoutMaxMs: number;
  readonly startedMs: number;
  session: SessionStamp | undefined;
  /** Undefined unless the call is an operation of a stream, or a write that may be pipelined. */
  batch: Batch | undefined;
  /** The calling user. Set before the handler runs. Undefined if no login is required. */
  author: Author | undefined = undefined;
  /** Records the stages in which the call waits. Undefined if the call is not timed. */
  stages: CallStages | undefined = undefined;
  /** The size of an operation's request. Set if the operation is a write. */
  requestBytes = 0;
  readonly #incoming: IncomingCall;

  /** Throws `invalid-argument` if the metadata of the client's session is malformed. */
  constructor(incoming: IncomingCall, nowMs: number, times: CallTimes) {
    const { timeoutMs } = incoming;
    this.deadlineMs = nowMs + Math.min(reducedMs(timeoutMs ?? Infinity, times), times.timeoutMaxMs);
    this.clientDeadlineMs = nowMs + reducedMs(timeoutMs ?? Infinity, times);
    this.startedMs = nowMs;
    this.timeoutMaxMs = times.timeoutMaxMs;
    this.session = sessionOf(incoming);
    this.batch = (incoming as BatchedCall).batch;
    this.#incoming = incoming;
  }

  get signal(): CancelSignal {
    return this.#incoming.signal;
  }

  /** The replica shares its time fairly among callers. Each connection counts as one caller. */
  get caller(): object {
    return this.#incoming.connection;
  }

  get connection(): Connection {
    return this.#incoming.connection;
  }

  get login(): Author | undefined {
    return this.#incoming.login;
  }

  /** Restarts the timeout after a wait, such as for the member to get ready. The client's deadline still applies. */
  resume(nowMs: number): void {
    this.deadlineMs = Math.min(this.clientDeadlineMs, nowMs + this.timeoutMaxMs);
  }

  /** Returns a `Call` with the client's own deadline, for a read that delays no other client. */
  untilClientDeadline(): Call {
    return new PatientCall(this);
  }

  metadata(name: string): string | null {
    return this.#incoming.metadata(name);
  }
}

/** A call that is limited only by the client's deadline, and not by the member's maximum timeout. */
class PatientCall implements Call {
  readonly deadlineMs: number;
  readonly author: Author | undefined;
  readonly stages: CallStages | undefined;
  readonly #context: CallContext;

  constructor(context: CallContext) {
    this.deadlineMs = context.clientDeadlineMs;
    this.author = context.author;
    this.stages = context.stages;
    this.#context = context;
  }

  get signal(): CancelSignal {
    return this.#context.signal;
  }

  get caller(): object {
    return this.#context.caller;
  }
}

/** Whether the client would rather try another member than wait for a leader. */
export function requiresLeader(caller: Pick<IncomingCall, 'metadata'>): boolean {
  return caller.metadata('hasleader') === 'true';
}

/** The client's timeout, minus the time that the response needs to reach the client. */
function reducedMs(clientTimeoutMs: number, { answerReserveMs }: CallTimes): number {
  return clientTimeoutMs - Math.min(answerReserveMs, clientTimeoutMs / 4);
}
