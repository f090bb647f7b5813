import { isError } from '@quorate/protocol/realms';
import { errorCodes, type Outcome, QuorateError, type QuorateErrorCode } from '../quorate-error.ts';

/**
 * The parts of an error that subscribers get. The error itself is withheld, because its message or cause may contain a
 * stored value.
 */
export type TracedError = {
  readonly name: string;
  /** Null if the application's own callback threw the error, such as the function passed to `values.update`. */
  readonly code: QuorateErrorCode | null;
  readonly outcome: Outcome;
  readonly message: string;
};

/**
 * The message of the tracing channel `quorate:call`. All events of one call get the same message object. The message
 * contains no keys, values or results.
 */
export type TracedCall = {
  /** Such as `put`, `values.update` or `transaction.commit`. */
  readonly method: string;
  /** Why the call failed. The client sets this field before it publishes the `error` event. */
  error?: TracedError;
  /** How many times the callback of `transact` or `values.update` has started. Absent until the callback first runs. */
  runs?: number;
  /** The option `label` of `transact`. */
  label?: string;
  /**
   * The `host:port` that answered the call's latest request, or that was tried last. This field is set only while the
   * channel's `start` event has a subscriber. It is never set in these cases:
   * - The call is a `set` or `remove` that goes to all voters at once (replication mode `nilext`).
   * - The call is made by the `client` of an embedded member.
   */
  endpoint?: string;
};

/** The message of the channel `quorate:retry`: an attempt has failed, and another one follows. */
export type RetryMessage = {
  /**
   * The calls that the request serves. The list is empty for background work. It is also empty if `quorate:call` has no
   * subscriber.
   */
  readonly calls: readonly TracedCall[];
  /**
   * The endpoint at which the attempt failed. Null if the attempt went to all voters at once (replication mode
   * `nilext`).
   */
  readonly endpoint: string | null;
  readonly error: TracedError;
  /** The pause before the next attempt, in milliseconds. */
  readonly pauseMs: number;
};

/**
 * The message of two channels:
 * - `quorate:hedge`: a request is overdue, so the client sends a copy of it to another member.
 * - `quorate:endpoint`: the client sends a request for the leader over a different connection than the previous one.
 */
export type EndpointMessage = {
  /** The calls that the request serves: several for a batch of puts, and none for background work. */
  readonly calls: readonly TracedCall[];
  /** The `host:port` to which the overdue request (`quorate:hedge`) or the previous one (`quorate:endpoint`) went. */
  readonly from: string;
  /**
   * The `host:port` to which the client sends the copy of the overdue request (`quorate:hedge`) or the new request
   * (`quorate:endpoint`). `to` can equal `from` if one address leads to several members, as with a proxy.
   */
  readonly to: string;
};

/**
 * The message of the channel `quorate:background`. It is published when the client starts background work, which may
 * outlive the call that caused it.
 */
export type BackgroundMessage = {
  /** The kind of background work, such as `job`, `lease` or `connection`. */
  readonly name: string;
  /**
   * Starts the work. A subscriber may replace `run` with a wrapper that calls the original in another async context and
   * returns its result.
   */
  run: () => unknown;
};

/**
 * The codes of errors whose message may quote an argument, a key or a stored value. Subscribers get a general
 * description of the code instead of such a message.
 */
const quoting: ReadonlySet<QuorateErrorCode> = new Set(['invalid-argument', 'invalid-value', 'conflict']);

export function toTracedError(error: unknown): TracedError {
  if (!(error instanceof QuorateError)) {
    const name = isError(error) ? error.name : 'Error';
    return { name, code: null, outcome: 'unknown', message: 'a function of the program has failed' };
  }
  const { name, code, outcome, key, message } = error;
  // A key may be a secret, such as a session id.
  const isQuoting = quoting.has(code) || (key !== undefined && message.includes(JSON.stringify(key)));
  return { name, code, outcome, message: isQuoting ? errorCodes[code].meaning : message };
}
